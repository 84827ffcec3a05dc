package org.steelworks.ops.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Page;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** A browser session with one page. Records its requests, and its console errors and warnings. */
public final class BrowserSession {
    private final BrowserContext context;
    private final Page page;
    private final List<String> requests = Collections.synchronizedList(new ArrayList<>());
    private final List<String> consoleErrors = Collections.synchronizedList(new ArrayList<>());
    private final List<String> allowedErrors = new ArrayList<>();

    BrowserSession(BrowserContext context) {
        this.context = context;
        this.page = context.newPage();
        page.onRequest(request -> {
            if (request.url().startsWith("http")) {
                requests.add(request.url());
            }
        });
        page.onConsoleMessage(message -> {
            if (message.type().equals("error") || message.type().equals("warning")) {
                consoleErrors.add(message.text() + " at " + message.location());
            }
        });
        page.onPageError(consoleErrors::add);
    }

    public Page page() {
        return page;
    }

    /** Signs in to the dashboard through its form, and waits for the overview page. */
    public void signIn(String server, String token) {
        page.navigate(server + "/ui/login");
        page.fill("#token", token);
        page.click("button[type=submit]");
        page.waitForURL(server + "/");
    }

    public void setOffline(boolean offline) {
        context.setOffline(offline);
    }

    /** Discards expected console errors that contain one of the texts. Without arguments, discards all. */
    public void ignoreErrors(String... texts) {
        consoleErrors.removeIf(
                error -> texts.length == 0 || List.of(texts).stream().anyMatch(error::contains));
    }

    /** Accepts console errors that contain the text, also those that the browser reports later. */
    public void allowErrors(String text) {
        allowedErrors.add(text);
    }

    /** Returns the serious and critical accessibility violations. */
    public List<?> accessibilityViolations() {
        page.waitForLoadState();
        return (List<?>) page.evaluate("async () => (await axe.run()).violations"
                + ".filter(fault => ['serious', 'critical'].includes(fault.impact))"
                + ".map(fault => fault.id + ': ' + fault.nodes[0].html)");
    }

    /** Returns what is wider than its place: the page itself, and tables that would need scrolling. */
    public List<?> cutOff() {
        // After a click on a link, the next page has its text before it has its style sheet.
        page.waitForLoadState();
        return (List<?>) page.evaluate("[document.documentElement, ...document.querySelectorAll('.scroll,pre')]"
                + ".filter(box => box.scrollWidth > box.clientWidth + 1).map(box => box.ariaLabel || box.tagName)");
    }

    /** Waits until nothing is {@link #cutOff}. Charts follow a new window size only in the next frame. */
    public void assertNothingCutOff() {
        await().pollInSameThread()
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(cutOff()).as(page.url()).isEmpty());
    }

    /** Closes the session, and asserts that all requests went to this server and that no console errors remain. */
    public void closeAndVerify(String server) {
        context.close();
        allowedErrors.forEach(this::ignoreErrors);
        assertThat(requests).isNotEmpty().allSatisfy(url -> assertThat(url).startsWith(server));
        assertThat(consoleErrors).isEmpty();
    }
}
