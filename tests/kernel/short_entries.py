"""Rewrites the vDSO in a kernel image into the tightest layout that distributions have.

Each clock function becomes a single jump to its code, as in the kernels of Ubuntu, RHEL 9 and Amazon Linux. The section
headers move to the end of the last page, so no zeros are left there.
"""
import struct
import subprocess

EM_X86_64 = 62
ENTRIES = [b'clock_gettime', b'gettimeofday']
SECTION_HEADER, SYMBOL = struct.Struct('<IIQQQQIIQQ'), struct.Struct('<IBBHQQ')
DYNAMIC_SYMBOLS = 11


def uncompressed(image: bytes) -> bytes:
    """The ELF file in an x86 kernel, which QEMU also boots. A kernel for arm64 is returned as it is."""
    if image[0x202:0x206] != b'HdrS':
        return image
    offset, length = struct.unpack_from('<II', image, 0x248)
    # The last four bytes of the payload are its uncompressed size.
    payload = image[(image[0x1f1] + 1) * 512 + offset:][:length - 4]
    return subprocess.run(['lz4', '-dc'], input=payload, stdout=subprocess.PIPE, check=True).stdout


def find_vdso(kernel: bytes) -> int:
    at = 0
    while True:
        at = kernel.index(b'\x7fELF\x02\x01\x01', at + 1)
        is_shared_object = kernel[at + 16] == 3
        if is_shared_object and b'_clock_gettime\0' in kernel[at:at + 4096]:
            return at


def entry_code(machine: int, name: bytes, place: int, target: int) -> bytes:
    if machine == EM_X86_64:
        return struct.pack('<Bi', 0xe9, target - place - 5)
    # One entry first signs its return address and checks it again: paciasp, autiasp.
    words = [0xd503233f, 0xd50323bf] if name == ENTRIES[0] else []
    words.append(0x14000000 | (target - place - 4 * len(words)) // 4 & 0x3ffffff)
    return struct.pack(f'<{len(words)}I', *words)


def shorten(vdso: bytearray, place: int) -> None:
    """Writes the new entries from `place` on, and makes the symbols name them."""
    machine, = struct.unpack_from('<H', vdso, 18)
    table, count = struct.unpack_from('<Q', vdso, 40)[0], struct.unpack_from('<H', vdso, 60)[0]
    sections = [SECTION_HEADER.unpack_from(vdso, table + i * SECTION_HEADER.size) for i in range(count)]
    _, _, _, _, symbols, size, link, *_ = next(section for section in sections if section[1] == DYNAMIC_SYMBOLS)
    for at in range(symbols, symbols + size, SYMBOL.size):
        *head, value, _ = SYMBOL.unpack_from(vdso, at)
        name = bytes(vdso[sections[link][4] + head[0]:]).split(b'\0')[0].removeprefix(b'__vdso_').removeprefix(b'__kernel_')
        if name in ENTRIES:
            entry = place + 16 * ENTRIES.index(name)
            code = entry_code(machine, name, entry, value)
            vdso[entry:entry + len(code)] = code
            SYMBOL.pack_into(vdso, at, *head, entry, len(code))


def with_short_entries(image: bytes) -> bytes:
    kernel = bytearray(uncompressed(image))
    at = find_vdso(kernel)
    segments, table = struct.unpack_from('<QQ', kernel, at + 32)
    table_size = struct.unpack_from('<H', kernel, at + 60)[0] * SECTION_HEADER.size
    size = (table + table_size + 4095) // 4096 * 4096
    vdso = kernel[at:at + size]
    vdso[table:] = b'\xcc' * (size - table - table_size) + vdso[table:table + table_size]
    struct.pack_into('<Q', vdso, 40, size - table_size)
    # The loaded segment, which is the first, grows by as much as the section headers have moved.
    loaded = struct.unpack_from('<Q', vdso, segments + 32)[0] + size - table_size - table
    struct.pack_into('<QQ', vdso, segments + 32, loaded, loaded)
    place = (table + 15) // 16 * 16
    if place + 16 * len(ENTRIES) > loaded:
        raise ValueError('the vDSO of this kernel has no room for new entries')
    shorten(vdso, place)
    kernel[at:at + size] = vdso
    return bytes(kernel)
