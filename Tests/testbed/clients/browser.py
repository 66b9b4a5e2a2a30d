"""Debian's Chromium at the console. Needs `deploy/dev/install browser`."""

import os
import site
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from testbed.paths import ROOT
from testbed.support.answer import expect

PACKAGES = ROOT / f".build/python/lib/python3.{sys.version_info.minor}/site-packages"
site.addsitedir(str(PACKAGES))

from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.common.keys import Keys

PHONE, DESK = (390, 844), (1440, 900)
AXE = PACKAGES / "axe_playwright_python/axe.min.js"
STANDARDS = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"]


class Browser:
    def __init__(self, testbed: Any, has_scripts: bool = True, has_own_share: bool = False) -> None:
        """With `has_own_share`, its session gets scheduling priority, as if it ran on a separate workstation."""
        options = webdriver.ChromeOptions()
        options.binary_location = "/usr/bin/chromium"
        profile = testbed.directory / f"browser-{os.urandom(2).hex()}"
        # Its sandbox does not work for root.
        for flag in "--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-proxy-server", "--hide-scrollbars":
            options.add_argument(flag)
        options.add_argument(f"--user-data-dir={profile}")
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        options.ignore_local_proxy_environment_variables()
        if not has_scripts:
            options.add_experimental_option("prefs", {"profile.managed_default_content_settings.javascript": 2})
        self.testbed = testbed
        service = webdriver.ChromeService("/usr/bin/chromedriver", popen_kw={"start_new_session": has_own_share})
        self.driver = webdriver.Chrome(options, service)
        if has_own_share and (share := Path(f"/proc/{service.process.pid}/autogroup")).exists():
            share.write_text("-20")
        self.show(DESK)

    def show(self, size: tuple[int, int], theme: str = "light") -> None:
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": size[0], "height": size[1], "deviceScaleFactor": 1, "mobile": False})
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": theme}]})

    def open(self, address: str) -> None:
        self.driver.get(address)

    def script(self, code: str, *arguments: Any) -> Any:
        return self.driver.execute_script(code, *arguments)

    def text(self, selector: str = "body") -> str:
        """The visible text; empty while the page is being replaced."""
        try:
            return str(self.script("return [...document.querySelectorAll(arguments[0])].filter(one => one.checkVisibility())"
                                   ".map(one => one.innerText).join('\\n')", selector))
        except WebDriverException:
            return ""

    def wait_for(self, what: str, question: Callable[[], Any]) -> Any:
        def ask() -> Any:
            try:
                return question()
            except WebDriverException:
                return None
        try:
            return self.testbed.wait_for(what, ask)
        except Exception:
            print(f"the page says:\n{self.text()}")
            raise

    def read(self, words: str, selector: str = "body") -> None:
        self.wait_for(f"the page to say '{words}'", lambda: words in self.text(selector))

    def control(self, label: str) -> Any:
        """The link or button whose label has this prefix, once it is clickable."""
        path = f"//*[self::a or self::button[not(@disabled)]][starts-with(normalize-space(), '{label}')]"
        return self.wait_for(f"'{label}' to press", lambda: self.driver.find_element("xpath", path))

    def press(self, label: str) -> None:
        # Atomically: on a busy machine, the page can go stale and disable its buttons between a check and a click.
        code = "return !arguments[0].disabled && (arguments[0].click(), true)"
        self.wait_for(f"'{label}' to be pressed", lambda: self.script(code, self.control(label)))

    def write(self, text: str, field: str = "written") -> None:
        selector = f"[name={field}]:not([type=hidden])"
        self.wait_for("a field", lambda: self.driver.find_element("css selector", selector)).send_keys(text)

    def keys(self, *keys: str) -> None:
        self.wait_for("the page's script", lambda: self.script("return document.readyState") == "complete")
        webdriver.ActionChains(self.driver, duration=0).send_keys(*keys).perform()

    def press_by_keyboard(self, label: str) -> None:
        """Presses Tab until the element has the focus, then Enter."""
        def go_on() -> bool:
            self.keys(Keys.TAB)
            # A refresh may have replaced the element.
            return bool(self.driver.switch_to.active_element == self.control(label))

        self.wait_for(f"the focus to reach '{label}'", go_on)
        self.keys(Keys.ENTER)

    def is_in_sight(self, selector: str) -> bool:
        return bool(self.script("const box = document.querySelector(arguments[0]).getBoundingClientRect()\n"
                                "return box.height > 0 && box.top >= 0 && box.bottom <= innerHeight", selector))

    def picture(self, name: str) -> None:
        """For the README, with REWRITE=1."""
        if os.environ.get("REWRITE"):
            self.driver.save_screenshot(str(ROOT / "deploy/pictures" / f"{name}.png"))

    def expect_usable(self) -> None:
        """Checks accessibility and the content security policy: narrow and wide, light and dark, and at 200% text size."""
        self.script(AXE.read_text())
        for size, theme in (PHONE, "dark"), (PHONE, "light"), (DESK, "dark"), (DESK, "light"):
            self.show(size, theme)
            found = self.driver.execute_async_script(
                "axe.run({runOnly: arguments[0], preload: false}).then(found => arguments[1](found.violations))", STANDARDS)
            faults = [(one["id"], one["nodes"][0]["html"]) for one in found]
            expect(not faults, f"axe-core finds nothing on '{self.driver.title}' at {size}, {theme}: {faults}")
            for scale in "200%", "":
                self.script("document.documentElement.style.fontSize = arguments[0]", scale)
                width = self.script("return document.documentElement.scrollWidth")
                expect(width <= size[0], f"nothing sticks out of '{self.driver.title}' at {size} {scale}: it has {width} px")
            if folder := os.environ.get("SCREENS"):
                name = "".join(letter if letter.isalnum() else "-" for letter in self.driver.title)
                self.driver.save_screenshot(f"{folder}/{name[:60]}-{size[0]}-{theme}.png")
        log = self.driver.execute("getLog", {"type": "browser"})["value"]
        complaints = [one["message"] for one in log if one["source"] in ("security", "javascript")]
        expect(not complaints, f"neither the policy nor the script has a complaint: {complaints}")

    def end(self) -> None:
        self.driver.quit()
