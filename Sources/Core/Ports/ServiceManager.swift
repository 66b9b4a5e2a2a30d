/// The supervisor of this process, such as systemd, which restarts it when it hangs.
package protocol ServiceManager: Sendable {
    /// Watchdog keep-alive: the main loop has completed an iteration.
    func loopRan()
    /// The process is ready, and the next one may be restarted. Sent once.
    func ready()
    /// The process is still starting, with no time limit.
    func starting()
}

/// There is no supervisor.
package struct NoServiceManager: ServiceManager {
    package init() {}
    package func loopRan() {}
    package func ready() {}
    package func starting() {}
}
