"""What a server is asked over and over, from inside its region: whether it would take a write. Each keeps its connection."""

import http.client
import socket
import struct

# How long an answer may take.
PATIENCE = 0.3


class Web:
    """Whether a web server answers 200; None where it gives no answer."""

    def __init__(self, address, port, method, path):
        self.name, self.method = path, method
        self.connection = http.client.HTTPConnection(address, port, timeout=PATIENCE)

    def ask(self):
        try:
            self.connection.request(self.method, self.name)
            answer = self.connection.getresponse()
            answer.read()
            return answer.status == 200
        except (OSError, http.client.HTTPException):
            self.connection.close()
            return None


class Database:
    """Whether a PostgreSQL server would take a write that comes through its port, which is what the fence guards; None where it is silent.

    It speaks the server's protocol by itself (PostgreSQL 15, chapter 55): libpq waits for a connection for two seconds at least.
    """

    # On its own host a server that is reachable is so at once: the kernel answers.
    CONNECTING = 0.02
    VERSION = 3 << 16

    def __init__(self, address, port, statement="SHOW transaction_read_only", yes="off"):
        self.name, self.place = f"port {port}", (address, port)
        self.statement, self.yes = statement.encode() + b"\0", yes.encode()
        self.link = self.words = None

    def ask(self):
        try:
            if not self.link:
                self.connect()
            return self.exchange(b"Q", self.statement) == self.yes
        except OSError:
            self.close()
            return None

    def connect(self):
        self.link = socket.create_connection(self.place, self.CONNECTING)
        self.link.settimeout(PATIENCE)
        self.words = self.link.makefile("rb")
        self.exchange(b"", struct.pack("!I", self.VERSION) + b"user\0postgres\0database\0postgres\0\0")

    def exchange(self, kind, content):
        """Says something, and waits until the server is ready for more; returns the value that it has answered, if any."""
        self.link.sendall(kind + struct.pack("!I", 4 + len(content)) + content)
        value = None
        while kind != b"Z":
            kind, length = struct.unpack("!cI", self.read(5))
            content = self.read(length - 4)
            if kind == b"D":
                # After the number of columns, which is one, and its length.
                value = content[6:]
        return value

    def read(self, length):
        content = self.words.read(length)
        if len(content) < length:
            raise ConnectionError("the server has ended the connection")
        return content

    def close(self):
        if self.link:
            self.words.close()
            self.link.close()
        self.link = self.words = None
