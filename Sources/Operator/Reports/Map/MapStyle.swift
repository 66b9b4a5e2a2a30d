/// The style sheet of ``MapDrawing``. It uses no CSS variables, which many SVG viewers lack.
package enum MapStyle {
    private struct Palette {
        var paper, panel, line, ink, soft, accent, good, warning, warningTint, bad, badTint: String
    }

    package static let css: String = """
        .maps { container-type: inline-size }
        .maps .map { display: block; width: 100%; height: auto } .maps .phone { display: none }
        @container (max-width: 700px) { .maps .desktop { display: none } .maps .phone { display: block; max-width: 28rem } }
        .map { font-family: system-ui, "Segoe UI", Roboto, "Noto Sans", sans-serif; font-size: 12px; forced-color-adjust: none }
        .map .heading { font-size: 15px; font-weight: 600 } .map .name { font-size: 13px; font-weight: 600 }
        .map .caption { font-size: 11px } .map .centred { text-anchor: middle } .map .flag { font-size: 10px; font-weight: 700 }
        .map .icon, .map .symbol, .map .shaft { fill: none; stroke: currentColor; stroke-width: 1.8; stroke-linecap: round; stroke-linejoin: round }
        .map .icon { stroke-width: 1.4 } .map .traffic .shaft, .map .move .shaft { stroke-width: 3 }
        .map .solid, .map .tip, .map .pill { fill: currentColor } .map .target { fill: none; pointer-events: all }
        .map .box.active { stroke-width: 2 } .map .box.root, .map .tile.root { stroke-width: 3 }
        .map rect.unknown { stroke-dasharray: 4 3 }
        .map .failed .shaft, .map .unknown .shaft { stroke-dasharray: 1 6 } .map .move .shaft { stroke-dasharray: 6 6 }
        .map a { text-decoration: none } .map a:hover > text { text-decoration: underline }
        @media (prefers-reduced-motion: no-preference) { .map .traffic path { transition: d .8s ease-in-out } }
        \(colours(light))
        @media (prefers-color-scheme: dark) {
        \(colours(dark))
        }

        """

    private static func colours(_ palette: Palette) -> String {
        """
        .map text { fill: \(palette.ink) } .map .detail, .map .caption { fill: \(palette.soft) }
        .map .healthy { color: \(palette.good) } .map .degraded { color: \(palette.warning) } .map .failed { color: \(palette.bad) }
        .map .unknown, .map .icon { color: \(palette.soft) } .map .role { color: \(palette.line) }
        .map .current, .map .traffic.healthy, .map .move { color: \(palette.accent) }
        .map .canvas, .map .tile, .map .current text, .map .flag text { fill: \(palette.paper) } .map .cutout { stroke: \(palette.paper) }
        .map .box { fill: \(palette.panel) } .map .box, .map .tile { stroke: \(palette.line) } .map .active { stroke: \(palette.accent) }
        .map rect.degraded, .map rect.failed, .map rect.unknown { stroke: currentColor }
        .map .root.degraded { fill: \(palette.warningTint) } .map .root.failed { fill: \(palette.badTint) }
        """
    }

    private static let light = Palette(
        paper: "#fff",
        panel: "#f4f6f8",
        line: "#d5dae0",
        ink: "#14181d",
        soft: "#56606b",
        accent: "#0a4f99",
        good: "#17663f",
        warning: "#8f5200",
        warningTint: "#fff2d4",
        bad: "#ad1f17",
        badTint: "#fdeeec"
    )

    private static let dark = Palette(
        paper: "#12161a",
        panel: "#1b2026",
        line: "#333b44",
        ink: "#e9ecef",
        soft: "#a3adb8",
        accent: "#9cc6ff",
        good: "#86d6ab",
        warning: "#ffce7a",
        warningTint: "#2f2611",
        bad: "#ff9d92",
        badTint: "#351b19"
    )
}
