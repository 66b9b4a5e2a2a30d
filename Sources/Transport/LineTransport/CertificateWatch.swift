import NIOCore

/// When to check again whether a certificate has expired.
enum CertificateWatch {
    /// Timers do not notice when the wall clock is set, so the certificate is checked regularly. The wait has an
    /// additional millisecond, since a certificate is valid until its last instant.
    static func wait(for rest: Duration) -> TimeAmount {
        TimeAmount(min(rest + .milliseconds(1), maxTimerInterval))
    }

    private static let maxTimerInterval = Duration.seconds(600)
}
