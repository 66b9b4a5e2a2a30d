import HTTP
import NIOCore
import Ports

extension EtcdClient {
    /// One watch fragment is bounded by etcd's own limit (1.5 MiB by default, plus half as much again), in base64.
    private static let maxLineLength = 16 << 20

    /// Watches every key of `[key, rangeEnd)` from a revision on, at one member, until the stream ends.
    ///
    /// - Parameters:
    ///   - create: what is watched.
    ///   - take: gets each response in order. What it throws ends the watch.
    /// - Throws: ``PortError`` `.unavailable` when the stream ends, and what `take` throws. The next watch uses another
    ///   member.
    func watch(
        _ create: WatchRequest.Create,
        _ take: (WatchResponse) async throws(PortError) -> Void
    ) async throws(PortError) {
        let (index, endpoint) = preferred
        do throws(EtcdFailure) {
            let body = try Self.encode(WatchRequest(create: create))
            let (stream, token) = try await authenticated(endpoint) { token throws(EtcdFailure) in
                (try await self.open(endpoint, body, token), token)
            }
            defer { stream.close() }
            try await read(stream, from: endpoint) { line throws(PortError) in
                // With an expired token, etcd creates the watch and cancels it; the next watch uses a new token.
                if line.canceled == true { self.forget(token) }
                try await take(line)
            }
            throw .notDone("\(endpoint) has ended the watch")
        } catch {
            prefer(not: index)
            switch error {
            case .refused(let refusal): throw refusal
            case .leaseEnded, .tooLong: throw PortError(.unavailable, "the watch on etcd has ended: \(endpoint)")
            case .tokenEnded(let message), .notDone(let message), .noLeader(let message), .unanswered(let message):
                throw PortError(.unavailable, "the watch on etcd has ended: \(message)")
            }
        }
    }

    private func open(
        _ endpoint: String,
        _ body: [UInt8],
        _ token: String?
    ) async throws(EtcdFailure) -> WebStream {
        let request = question(endpoint, "watch", body, token, keepsConnection: false)
        let stream: WebStream
        do { stream = try await web.open(request, within: extended(Self.defaultRequestTimeout)) } catch {
            throw .notDone("\(endpoint): \(error.message)")
        }
        guard stream.status != 200 else { return stream }
        defer { stream.close() }
        // A refusal is one line, which comes at once.
        let text = try await next(of: stream, from: endpoint)
        throw EtcdFailure(status: stream.status, text?.readableBytesView ?? [], from: endpoint)
    }

    /// Cuts the stream into lines, each of which is one response.
    private func read(
        _ stream: WebStream,
        from endpoint: String,
        _ take: (WatchResponse) async throws(PortError) -> Void
    ) async throws(EtcdFailure) {
        var line: [UInt8] = []
        while let bytes = try await next(of: stream, from: endpoint) {
            var pieces = bytes.readableBytesView.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            // The rest after the last line end is the beginning of the next line.
            let rest = pieces.popLast() ?? []
            for piece in pieces {
                line += piece
                defer { line = [] }
                if line.isEmpty { continue }
                let response: StreamLine<WatchResponse> = try self.read(line, status: 200, from: endpoint)
                guard let result = response.result else { continue }
                do throws(PortError) { try await take(result) } catch { throw .refused(error) }
            }
            line += rest
            guard line.count <= Self.maxLineLength else {
                throw .notDone("\(endpoint) sends a line beyond \(Self.maxLineLength) bytes")
            }
        }
    }

    private func next(of stream: WebStream, from endpoint: String) async throws(EtcdFailure) -> ByteBuffer? {
        do { return try await stream.next() } catch { throw .notDone("\(endpoint): \(error.message)") }
    }
}
