#!/usr/bin/env python3
"""Runs against a real Redis server that was running already and wants a password.

usage: secured_redis_test.py FAULTLINE
"""
import concurrent.futures
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

from secured import PASSWORD, check_secret, faultline, free_ports, require

USER = 'tester'
SHORT = ('--target', 'redis', '--time-limit', '2s', '--operation-timeout', '20s')


def ask(port, *words):
    """What a user of all keys is answered; nothing while the server starts."""
    done = subprocess.run(['redis-cli', '-p', str(port), *words], env={'REDISCLI_AUTH': PASSWORD}, capture_output=True, timeout=20, check=False)
    return done.stdout.decode().strip()


def wait(port, server):
    deadline = time.monotonic() + 120
    while ask(port, 'PING') != 'PONG':
        require(time.monotonic() < deadline and server.poll() is None, 'redis-server does not serve', '')
        time.sleep(0.1)


def check(binary, folder, port):
    address = f'127.0.0.1:{port}'
    runs = {
        'by name': (['--endpoints', address, '--user', f'{USER}:{PASSWORD}', *SHORT], None),
        'by the password alone': (['--endpoints', f'redis://{address}', '--workload', 'set', *SHORT], {'REDISCLI_AUTH': PASSWORD}),
    }
    ask(port, 'SET', 'theirs', 'stays')
    for name, (words, variables) in runs.items():
        code, said = faultline(binary, folder, words, variables)
        require(code == 0, f'{name}: exit code {code}, not 0', said)
        check_secret(folder, said)
        require(ask(port, 'KEYS', '*') == 'theirs', f'{name}: keys of others are gone, or its own are left', said)
    errors = {
        'authentication is enabled': [address],
        "the user name or password is wrong": [address, '--user', f'{USER}:wrong'],
        'only one server can be tested': [f'{address},{address}'],
    }
    for expected, words in errors.items():
        code, said = faultline(binary, folder, ['--endpoints', *words, *SHORT])
        require(code in (3, 64) and expected in said, f'exit code {code}; it does not say: {expected}', said)
    code, said = faultline(binary, folder, ['--endpoints', f'redis://{address}'], {'REDISCLI_AUTH': PASSWORD}, verb='doctor')
    require(code == 0 and address in said, f'doctor: exit code {code}', said)
    check_healing(binary, folder, port)
    check_deletion(binary, folder, port)
    check_changed_password(binary, folder, port)


def check_changed_password(binary, folder, port):
    """A password that stops working ends the run, and is tried once by its client and once for the removal of its keys."""
    ask(port, 'FLUSHALL')
    ask(port, 'ACL', 'LOG', 'RESET')
    words = ['--target', 'redis', '--endpoints', f'127.0.0.1:{port}', '--user', f'{USER}:{PASSWORD}', '--concurrency', '1', '--time-limit', '2m']
    with concurrent.futures.ThreadPoolExecutor() as pool:
        run = pool.submit(faultline, binary, folder, words)
        while not ask(port, 'KEYS', '*') and not run.done():
            time.sleep(0.05)
        ask(port, 'ACL', 'SETUSER', USER, 'resetpass', '>another')
        ask(port, 'CLIENT', 'KILL', 'USER', USER)
        code, said = run.result()
    require(code == 3 and 'the user name or password is wrong' in said, f'a changed password: exit code {code}', said)
    require(ask(port, 'ACL', 'LOG').split()[:2] == ['count', '2'], 'the password was tried again', ask(port, 'ACL', 'LOG'))


def check_healing(binary, folder, port):
    """What a killed run left goes; keys of others stay, and so do those of a run that still writes."""
    ask(port, 'MSET', 'faultline/abcdefgh/r0', '1', 'faultline/settings/x', '3', 'faultline/stillrun/r0', '0')
    for run in ('faultline/abcdefgh/', 'faultline/stillrun/'):
        ask(port, 'SET', f'{run}.mark', f'a run of faultline owns {run}')
    with subprocess.Popen(['redis-cli', '-p', str(port), '-r', '-1', '-i', '0.1', 'INCR', 'faultline/stillrun/r0'],
                          env={'REDISCLI_AUTH': PASSWORD}, stdout=subprocess.DEVNULL) as writer:
        try:
            words = ['--heal', '--endpoints', f'redis://127.0.0.1:{port}', '--user', f'{USER}:{PASSWORD}']
            code, said = faultline(binary, folder, words, verb='doctor')
        finally:
            writer.kill()
    require(code == 0 and 'removed faultline/abcdefgh/: 2 keys' in said and 'faultline/stillrun/ is in use' in said, 'doctor --heal', said)
    require(sorted(ask(port, 'KEYS', '*').split()) == ['faultline/settings/x', 'faultline/stillrun/.mark', 'faultline/stillrun/r0', 'theirs'],
            'the wrong keys went', said)
    require('no run has marked faultline/settings/' in said, 'what was left is not listed', said)


def check_deletion(binary, folder, port):
    """A run whose keys another client deletes blames nobody."""
    ask(port, 'FLUSHALL')
    words = ['--target', 'redis', '--endpoints', f'127.0.0.1:{port}', '--user', f'{USER}:{PASSWORD}', '--time-limit', '2m', '--online']
    with concurrent.futures.ThreadPoolExecutor() as pool:
        run = pool.submit(faultline, binary, folder, words)
        while not run.done():
            if ask(port, 'KEYS', '*/keys/*'):
                ask(port, 'FLUSHALL')
            time.sleep(0.2)
        code, said = run.result()
    require(code == 3 and 'another client deleted the keys of this run' in said, f'deleted keys: exit code {code}', said)


def main():
    binary = pathlib.Path(sys.argv[1]).resolve()
    folder = pathlib.Path(tempfile.mkdtemp(prefix='faultline-secured-'))
    try:
        port, = free_ports(1)
        server = subprocess.Popen(
            ['redis-server', '--port', str(port), '--bind', '127.0.0.1', '--save', '', '--requirepass', PASSWORD, '--user', USER, 'on',
             f'>{PASSWORD}', '~faultline/*', '+@all'], cwd=folder, stdout=subprocess.DEVNULL)
        try:
            wait(port, server)
            check(binary, folder, port)
        finally:
            server.terminate()
            server.wait()
    finally:
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == '__main__':
    main()
