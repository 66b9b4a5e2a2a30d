/// Programs that test hosts run, in Python because they must live in another network namespace.
enum NetworkScripts {
    /// Echoes on the ports given; prints `listening`, and `server lost` when a connection breaks. It also says something by
    /// itself every 20 ms, so that it notices a connection that is cut in its own direction.
    static let server = """
        import os, socket, sys, threading, time
        # Whole lines, since threads speak at the same time.
        def say(*words): os.write(1, (' '.join(map(str, words)) + '\\n').encode())
        def serve(c):
            c.settimeout(0.02)
            while True:
                try:
                    data = c.recv(65536)
                    if not data: return
                    c.sendall(data)
                except TimeoutError:
                    try: c.sendall(b'.')
                    except OSError as e:
                        say('server lost', type(e).__name__); return
                except OSError as e:
                    say('server lost', type(e).__name__); return
        def listen(port):
            s = socket.create_server(('', port), family=socket.AF_INET6, dualstack_ipv6=True)
            say('listening', port)
            while True:
                c, _ = s.accept()
                c.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=serve, args=(c,), daemon=True).start()
        for port in sys.argv[2:]: threading.Thread(target=listen, args=(int(port),), daemon=True).start()
        time.sleep(600)
        """

    /// Takes one connection and speaks only when spoken to; prints what it receives.
    static let listener = """
        import socket
        s = socket.create_server(('', 5432))
        print('listening', flush=True)
        c, _ = s.accept()
        while data := c.recv(65536):
            print('received', data.decode(), flush=True)
            c.sendall(data)
        """

    /// Writes `first` over one connection and, as soon as the file named last is there, `second`. Prints `cut` if the
    /// second one gets no answer.
    static let writer = """
        import os, socket, sys, time
        c = socket.create_connection((sys.argv[1], int(sys.argv[2])), timeout=60)
        c.sendall(b'first')
        print('answered', c.recv(65536).decode(), flush=True)
        while not os.path.exists(sys.argv[3]): time.sleep(0.02)
        try:
            c.sendall(b'second')
            print('answered', c.recv(65536).decode(), flush=True)
        except OSError as e:
            print('cut', type(e).__name__, flush=True)
        """

    /// Greets each client, and says `committed` to it as soon as the file named is there.
    static let slowServer = """
        import os, socket, sys, threading, time
        def serve(c):
            c.sendall(b'waiting')
            while not os.path.exists(sys.argv[1]): time.sleep(0.02)
            try: c.sendall(b'committed')
            except OSError: pass
        s = socket.create_server(('', 5432), family=socket.AF_INET6, dualstack_ipv6=True)
        print('listening', flush=True)
        while True: threading.Thread(target=serve, args=(s.accept()[0],)).start()
        """

    /// Connects to `HOST:PORT` and sends nothing. Prints the greeting, and then `got` with the answer or the error.
    static let waiter = """
        import socket, sys
        c = socket.create_connection(sys.argv[1].rsplit(':', 1), timeout=60)
        # A delayed acknowledgement would meet the closed fence, and be answered with a reset.
        greeting = c.recv(7).decode()
        c.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 1)
        print(greeting, flush=True)
        try: print('got', c.recv(99).decode(), flush=True)
        except OSError as e: print('got', type(e).__name__, flush=True)
        """

    /// Connects once to each `HOST:PORT`: prints `connected` or `refused`.
    static let connect = """
        import socket, sys
        for place in sys.argv[1:]:
            try:
                socket.create_connection(place.rsplit(':', 1), timeout=60).close(); print('connected')
            except TimeoutError: print('hung')
            except OSError: print('refused')
        """

    /// Talks over one connection as fast as it can: prints `talking` again and again and, when the connection is cut, `cut` with
    /// two times on CLOCK_BOOTTIME in milliseconds: when it said what was answered last, and when it noticed the end. However
    /// busy the machine is, what was said then came through at that time or later.
    static let talk = """
        import socket, sys, time
        now = lambda: int(time.clock_gettime(time.CLOCK_BOOTTIME) * 1000)
        c = socket.create_connection((sys.argv[1], int(sys.argv[2])), timeout=60)
        c.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        print('from', *c.getsockname(), flush=True)
        last, count = now(), 0
        try:
            while True:
                said = now()
                c.sendall(b'x')
                # What the server says by itself is no answer.
                while b'x' not in (heard := c.recv(65536)):
                    if not heard: raise ConnectionError('closed')
                if count % 100 == 0: print('talking', flush=True)
                last, count = said, count + 1
                time.sleep(0.0005)
        except OSError as e:
            print('cut', last, now(), type(e).__name__, flush=True)
        """
}
