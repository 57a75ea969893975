"""Loses a thread or a task to an exception, and then runs a server. With `once`, it loses a thread only at its first start.

usage: loses_thread.py thread|task|once SERVER.py ARGUMENTS
"""
import asyncio
import os
import runpy
import sys
import threading


def serve_client():
    raise ConnectionResetError('Connection reset by peer')


def replicate():
    raise KeyError('next')


async def send_entries():
    replicate()


async def start_task():
    asyncio.create_task(send_entries())
    await asyncio.sleep(0.01)


_, what, *sys.argv = sys.argv
if what == 'task':
    asyncio.run(start_task())
elif what == 'thread' or not os.path.exists('starts'):
    for target in (serve_client, replicate):
        thread = threading.Thread(target=target)
        thread.start()
        thread.join()
runpy.run_path(sys.argv[0])
