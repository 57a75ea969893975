"""One operation a line on standard input, one answer a line on standard output. Never retry, never cache; log to standard error."""
import json
import re
import sys
from typing import Any, Iterator

import grpc  # type: ignore
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory  # type: ignore

Answer = dict[str, Any]
STATUS_FIELDS = ('status', 'code', 'statuscode', 'errorcode', 'errcode')
ERROR_FIELDS = ('error', 'err', 'errors', 'errormessage', 'errmsg', 'wrongleader', 'notleader', 'redirect')
PREFIX = '(kv|reply|response|result|status|error|err|code)*'  # of the names in an enum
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
    said = list(fields_of(reply, result))
    absences = [(name, value) for name, value in said if result and is_absence(name, value)]
    refusals = [(name, value) for name, value in said if is_refusal(name, value) and (name, value) not in absences]
    # "Not found" explains the `success = false` beside it, but a refusal leaves `found = false` too.
    if absences and (not refusals or any(isinstance(value, str) for _, value in absences)):
        return {'type': 'ok', 'value': None}
    if refusals:
        leader = next((str(value) for name, value in said if name.startswith('leader') and value and value is not True), '')
        return {'type': 'info', 'error': ', '.join(f'{name}: {value}' for name, value in refusals), 'redirect': leader}
    found = getattr(reply, result) if result else None
    return {'type': 'ok', 'value': json.loads(found or 'null') if isinstance(found, (str, bytes)) else found or None}


def fields_of(message: Any, result: str = '') -> Iterator[tuple[str, Any]]:
    """The fields beside the result, also those of nested messages. A message that is set is True, and an enum is its name."""
    present = {field.name for field, _ in message.ListFields()}
    for field in message.DESCRIPTOR.fields:
        name, value = plain(field.name), getattr(message, field.name)
        if field.name == result or (field.name not in present and (field.message_type or field.containing_oneof)):
            continue
        if hasattr(value, 'ListFields'):
            nested = list(fields_of(value))
            yield from nested
            if not any(inner in STATUS_FIELDS for inner, _ in nested) and name not in STATUS_FIELDS:
                yield name, True
        elif field.enum_type and isinstance(value, int) and value in field.enum_type.values_by_number:
            yield name, field.enum_type.values_by_number[value].name
        else:
            yield name, value


def plain(word: Any) -> str:
    return ''.join(filter(str.isalnum, str(word).lower()))


def is_absence(name: str, value: Any) -> bool:
    if name in ('found', 'exists'):
        return value is False
    return name in STATUS_FIELDS + ERROR_FIELDS and bool(re.fullmatch(PREFIX + '(nokey|nosuchkey|keynotfound|notfound)', plain(value)))


def is_refusal(name: str, value: Any) -> bool:
    if name in ('success', 'ok', 'isleader'):
        return value is False
    is_fine = not value or re.fullmatch(PREFIX + '(ok|success|succeeded|done|found|none|noerror|unspecified|200)', plain(value))
    return name in STATUS_FIELDS + ERROR_FIELDS and not is_fine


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
