"""The frames of gRPC for etcd, written by hand, because a library would take much of the processor time from etcd."""

import struct

DATA, HEADERS, RESET, SETTINGS, PING, WINDOW_UPDATE = 0, 1, 3, 4, 6, 8
END_STREAM, ACKNOWLEDGED, END_HEADERS = 1, 1, 4


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(tag: int, value: int | bytes) -> bytes:
    """Encodes a field of Protocol Buffers."""
    if isinstance(value, int):
        return bytes([tag << 3]) + varint(value)
    return bytes([tag << 3 | 2]) + varint(len(value)) + value


def lookup(message: bytes, *path: int) -> tuple[int, bytes]:
    """Returns the number or the bytes of a nested field, which are 0 and empty if it is missing."""
    position = 0
    while position < len(message):
        key, number, shift = message[position], 0, 0
        while True:
            position += 1
            number |= (message[position] & 127) << shift
            shift += 7
            if message[position] < 128:
                break
        begin = position + 1
        position = begin + (number if key & 7 == 2 else 0)
        if key >> 3 == path[0]:
            return lookup(message[begin:position], *path[1:]) if path[1:] else (number, message[begin:position])
    return 0, b""


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload


def preface() -> bytes:
    """Returns the first bytes of a connection. Its windows are large enough for all responses of a run."""
    window = struct.pack(">I", 1 << 30)
    settings = frame(SETTINGS, 0, 0, b"\0\4" + window)
    return b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + settings + frame(WINDOW_UPDATE, 0, 0, window)


def headers(method: bytes, stream: int) -> bytes:
    """Returns the frame that begins a call. All calls of a connection must have the same method."""
    if stream > 1:
        # The first call has entered the headers in the table of HPACK, so their indices are enough (RFC 7541).
        return frame(HEADERS, END_HEADERS, stream, bytes(range(0x80 + 67, 0x80 + 61, -1)))
    fields = {
        b":method": b"POST",
        b":scheme": b"http",
        b":path": b"/etcdserverpb.KV/" + method,
        b":authority": b"etcd",
        b"content-type": b"application/grpc",
        b"te": b"trailers",
    }
    block = b"".join(bytes([0x40, len(name)]) + name + bytes([len(value)]) + value for name, value in fields.items())
    return frame(HEADERS, END_HEADERS, stream, block)
