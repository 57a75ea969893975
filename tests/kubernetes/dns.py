"""Stands in for CoreDNS: POD.anything has the pod's current address. usage: dns.py ADDRESS API TOKEN"""
import json
import socket
import ssl
import struct
import sys
import threading
import urllib.request

ADDRESS, API, TOKEN = sys.argv[1:]
pods: dict[str, str | None] = {}


def follow_pods() -> None:
    request = urllib.request.Request(f'{API}/api/v1/namespaces/default/pods?watch=1&resourceVersion=0', headers={'Authorization': f'Bearer {TOKEN}'})
    while True:
        for line in urllib.request.urlopen(request, context=ssl.create_default_context(cafile='api.crt')):
            event = json.loads(line)
            if event['type'] == 'ERROR':
                break
            pod = event['object']
            pods[pod['metadata']['name']] = None if event['type'] == 'DELETED' else pod['status'].get('podIP')


def reply_to(query: bytes) -> bytes:
    end = query.index(0, 12) + 5
    address = pods.get(query[13:13 + query[12]].decode())
    wants_ipv4 = query[end - 4:end - 2] == b'\0\1'
    answer = b'\xc0\x0c' + struct.pack('!HHIH', 1, 1, 1, 4) + socket.inet_aton(address) if address and wants_ipv4 else b''
    return query[:2] + struct.pack('!5H', 0x8580 if address else 0x8583, 1, bool(answer), 0, 0) + query[12:end] + answer


threading.Thread(target=follow_pods, daemon=True).start()
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind((ADDRESS, 53))
while True:
    message, client = server.recvfrom(1500)
    server.sendto(reply_to(message), client)
