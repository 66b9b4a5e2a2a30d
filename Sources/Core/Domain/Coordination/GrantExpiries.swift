/// When a controller's last grants expired. The times are of its own monotonic clock, so others use only differences.
package struct GrantExpiries: Hashable, Codable, Sendable {
    package var times: [ApplicationID: Instant]
    package var publishedAt: Instant

    package init(times: [ApplicationID: Instant], publishedAt: Instant) {
        (self.times, self.publishedAt) = (times, publishedAt)
    }

    /// For how long the application had been without a grant at publication; `nil` if the times are implausible.
    package func age(of application: ApplicationID) -> Duration? {
        guard let time = times[application], time >= .boot, time <= publishedAt, publishedAt < .never else {
            return nil
        }
        return publishedAt - time
    }
}
