package org.steelworks.ops.browser;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Drives the system's headless Chromium through Playwright for UI tests. */
public final class TestBrowser implements AutoCloseable {
    /** Playwright's 5 s do not suffice to load a page on a busy machine. An assertion that holds returns at once. */
    private static final double ASSERTION_TIMEOUT_MS = 30_000;

    static {
        PlaywrightAssertions.setDefaultAssertionTimeout(ASSERTION_TIMEOUT_MS);
    }

    private final Playwright playwright =
            Playwright.create(new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")));
    private final Browser browser = playwright
            .chromium()
            .launch(new BrowserType.LaunchOptions()
                    .setExecutablePath(Path.of("/usr/bin/chromium"))
                    .setArgs(List.of("--no-sandbox", "--disable-dev-shm-usage", "--disable-gpu")));

    /** Opens a blank page in a new browser session. */
    public BrowserSession newSession(String language, int width, int height) {
        return new BrowserSession(context(language, width, height));
    }

    /** Opens a new session with the axe accessibility checker loaded, for {@link BrowserSession#accessibilityViolations}. */
    public BrowserSession newAccessibilitySession(String language, int width, int height) {
        BrowserContext context = context(language, width, height);
        try (InputStream script = TestBrowser.class.getResourceAsStream("/axe.min.js")) {
            context.addInitScript(new String(script.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new BrowserSession(context);
    }

    private BrowserContext context(String language, int width, int height) {
        return browser.newContext(
                new Browser.NewContextOptions().setViewportSize(width, height).setLocale(language));
    }

    @Override
    public void close() {
        playwright.close();
    }
}
