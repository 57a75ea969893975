"""One operation a line on standard input, one answer a line on standard output. Never retry, never cache; log to standard error."""
import json
import sys
from typing import Any

import grpc  # type: ignore
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory  # type: ignore

Answer = dict[str, Any]
pool = descriptor_pool.DescriptorPool()
with open(sys.argv[1], 'rb') as compiled:
    for file in descriptor_pb2.FileDescriptorSet.FromString(compiled.read()).file:
        pool.Add(file)
message_class = getattr(message_factory, 'GetMessageClass', None) or message_factory.MessageFactory(pool).GetPrototype
channel = grpc.insecure_channel(f'{sys.argv[2]}:{sys.argv[3]}', [
    ('grpc.enable_retries', 0), ('grpc.enable_http_proxy', 0), ('grpc.initial_reconnect_backoff_ms', 100), ('grpc.max_reconnect_backoff_ms', 200)])


def perform(f: str, key: str, value: Any) -> Answer:
    # FILL IN: check these calls, which were guessed from their names.
    # CALLS
    return {'type': 'fail', 'error': 'unsupported'}


def outcome(reply: Any, result: str = '') -> Answer:
    """FILL IN: how a reply says no. Answer `fail` only if it proves that nothing was changed; `info` is always safe."""
    said = {field.name.lower().replace('_', ''): getattr(reply, field.name) for field in reply.DESCRIPTOR.fields}
    error = str(said.get('error') or said.get('err') or '')
    if result and (said.get('found') is False or said.get('exists') is False) and not error and not denies(said):
        return {'type': 'ok', 'value': None}
    if result and error.lower() in ('errnokey', 'key not found', 'not found'):
        return {'type': 'ok', 'value': None}
    if denies(said) or error.lower() not in ('', 'ok'):
        leader = next((str(value) for name, value in said.items() if name.startswith('leader') and value), '')
        return {'type': 'info', 'error': error or 'not done', 'redirect': leader}
    found = getattr(reply, result) if result else None
    return {'type': 'ok', 'value': json.loads(found or 'null') if isinstance(found, (str, bytes)) else found or None}


def denies(said: dict[str, Any]) -> bool:
    return any(said.get(name) is False for name in ('success', 'ok', 'isleader')) or any(said.get(name) for name in ('wrongleader', 'notleader'))


def call(name: str, fields: dict[str, Any], result: str = '') -> Answer:
    """Calls package.Service/Method once. Numbers become text where the field is a string or bytes."""
    service, method_name = name.split('/')
    method = pool.FindServiceByName(service).methods_by_name[method_name]
    for field in method.input_type.fields:
        if field.name in fields and field.type in (field.TYPE_STRING, field.TYPE_BYTES):
            text = str(fields[field.name])
            fields[field.name] = text if field.type == field.TYPE_STRING else text.encode()
    try:
        grpc.channel_ready_future(channel).result(timeout=0.5)
    except grpc.FutureTimeoutError:
        return {'type': 'fail', 'error': 'no connection'}  # nothing was sent
    send = channel.unary_unary('/' + name, lambda request: request.SerializeToString(), message_class(method.output_type).FromString)
    try:
        return outcome(send(message_class(method.input_type)(**fields), timeout=2), result)
    except grpc.RpcError as error:
        if result and error.code() == grpc.StatusCode.NOT_FOUND:
            return {'type': 'ok', 'value': None}
        return {'type': 'info', 'error': f'{error.code().name}: {error.details()}'}


for line in sys.stdin:
    asked = json.loads(line)
    print(json.dumps({'id': asked['id'], **perform(asked['f'], asked['key'], asked['value'])}), flush=True)
