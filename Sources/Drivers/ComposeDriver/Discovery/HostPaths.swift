import FileDriver

extension Directory {
    /// Whether it belongs to the operating system, so that a restore must not replace it.
    var isOfHost: Bool {
        if Directory(path: "/run/media").contains(self) { return false }
        return isWithin(Self.hostInterfaces + Self.optionalHostPaths) || Self.hostDirectories.contains(path)
    }

    /// A service usually runs without these.
    static let optionalHostPaths: [Directory] = [
        "/etc/localtime", "/etc/timezone", "/etc/passwd", "/etc/group", "/etc/shadow", "/etc/hosts", "/etc/hostname",
        "/etc/resolv.conf", "/etc/machine-id", "/etc/os-release", "/etc/ssl/certs/ca-certificates.crt",
        "/etc/pki/ca-trust",
        "/usr/share/zoneinfo", "/usr/share/fonts", "/usr/share/ca-certificates", "/run/dbus",
    ].map { Directory(path: $0) }

    private static let hostInterfaces: [Directory] = [
        "/proc", "/sys", "/dev", "/run", "/var/run", "/boot", "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/lib64",
        "/var/log/journal",
        "/var/log/syslog", "/var/log/auth.log", "/etc/ssh", "/root/.ssh", "/tmp/.X11-unix",
    ].map { Directory(path: $0) }

    /// An application may have its own directory below these.
    private static let hostDirectories: Set<String> = [
        "/", "/etc", "/etc/ssl", "/etc/ssl/certs", "/usr", "/var", "/var/lib", "/var/log", "/tmp", "/var/tmp", "/root",
    ]
}
