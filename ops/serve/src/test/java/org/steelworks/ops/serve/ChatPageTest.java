package org.steelworks.ops.serve;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.microsoft.playwright.Download;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.steelworks.ops.browser.BrowserSession;
import org.steelworks.ops.browser.TestBrowser;

/** Tests the chat page in a real browser against a stub server that streams scripted responses. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("needs-chromium")
class ChatPageTest {
    private static final Path SCREENSHOTS = Path.of("target", "pictures");

    private TestBrowser browser;
    private StubChatServer server;
    private BrowserSession visit;
    private Page page;

    @BeforeAll
    void startBrowser() {
        browser = new TestBrowser();
    }

    @AfterAll
    void stopBrowser() {
        browser.close();
    }

    @BeforeEach
    void startServer() throws IOException {
        server = new StubChatServer();
    }

    @AfterEach
    void closePage() {
        awaitEndOfAnswer();
        assertThat(visit.accessibilityViolations()).isEmpty();
        visit.closeAndVerify(server.url());
        server.close();
    }

    private void open(String language, int width) {
        visit = browser.newAccessibilitySession(language, width, 844);
        page = visit.page();
        page.navigate(server.url());
        assertThat(page.locator("#model")).isEnabled();
    }

    private void ask(String text) {
        page.fill("#input", text);
        page.press("#input", "Enter");
    }

    private Locator answer() {
        return page.locator(".turn.assistant .text").last();
    }

    /** An answer's whole text is visible before its stream ends. Only then does the page store it and redraw. */
    private void awaitEndOfAnswer() {
        assertThat(page.locator("#send.stop")).hasCount(0);
    }

    private Locator actionButton(String action) {
        return page.locator("[data-do=" + action + "]").last();
    }

    private List<String> sentMessages(int request) {
        List<String> sent = new ArrayList<>();
        for (JsonNode message : server.requests.get(request).get("messages")) {
            sent.add(
                    message.get("role").asText() + ": " + message.get("content").asText());
        }
        return sent;
    }

    private List<String> exported(String button) throws IOException {
        awaitEndOfAnswer();
        Download file = page.waitForDownload(() -> page.click(button));
        return Files.readAllLines(file.path());
    }

    private void screenshot(String name) {
        page.screenshot(new Page.ScreenshotOptions().setPath(SCREENSHOTS.resolve(name + ".png")));
    }

    @Test
    void shouldStreamAResponseAndStopOnEscape() throws Exception {
        open("en-GB", 1280);
        server.hold();
        // The last chunk is never released, so the stream stays open until the browser has closed its connection.
        server.answer("Iron ", "and ", "carbon ", "make ", "steel.", " More.", " And more.", " Never.");

        ask("What is steel?");
        server.release(2);
        assertThat(answer()).hasText("Iron and");
        server.release(1);
        assertThat(answer()).hasText("Iron and carbon");
        assertThat(page.locator("#send")).hasText("Stop");
        screenshot("chat-writing");
        page.keyboard().press("Escape");

        assertThat(page.locator(".turn.assistant .note")).hasText("Stopped");
        assertThat(page.locator("#send")).hasText("Send");
        server.release(4);
        assertThat(server.disconnected.await(20, TimeUnit.SECONDS))
                .as("the server detects the client's disconnect")
                .isTrue();
        assertThat(answer()).hasText("Iron and carbon");
    }

    @Test
    void shouldShowSeparateReasoningUntilTheAnswerIsComplete() {
        open("en-GB", 1280);
        server.hold();
        server.answer(new StubChatServer.Answer.Chunks("It is <b>night</b>.", List.of("Yes.")));
        Locator reasoning = page.locator(".reasoning div");

        ask("Is it dark?");
        assertThat(reasoning).hasText("It is <b>night</b>.");
        assertThat(reasoning).isVisible();
        server.release(1);

        assertThat(answer()).hasText("Yes.");
        assertThat(reasoning).isHidden();
        page.click(".reasoning summary");
        assertThat(reasoning).isVisible();
        screenshot("chat-reasoning");
    }

    @Test
    void shouldShowCodeListsAndTablesAndKeepMarkupAsText() {
        open("en-GB", 1280);
        String markup = "<img src=x onerror=\"document.title='run'\"> [here](javascript:alert(1)) **bold**";
        server.answer(
                markup + "\n\n1. first\n   - inner\n2. sec",
                "ond\n\n```python\nprint('<b>')\n```\n\n",
                "|a|b|\n|-|-:|\n|1|2|\n");

        ask("Show me");

        assertThat(answer().locator("table td").last()).hasText("2");
        assertThat(answer().locator("ol > li")).hasCount(2);
        assertThat(answer().locator("ol ul li")).hasText("inner");
        assertThat(answer().locator("pre code")).hasText("print('<b>')");
        assertThat(answer().locator("strong")).hasText("bold");
        assertThat(answer().locator("p").first())
                .hasText("<img src=x onerror=\"document.title='run'\"> here (javascript:alert(1)) bold");
        assertThat(answer().locator("img,a,b,script")).hasCount(0);
        assertThat(page.title()).startsWith("Show me");
        screenshot("chat");
    }

    @Test
    void shouldKeepAllVersionsAfterRegeneratingAndEditing() {
        open("en-GB", 1280);
        server.answer("one");
        server.answer("two");
        server.answer("three");
        ask("First");
        assertThat(answer()).hasText("one");

        actionButton("again").click();
        assertThat(answer()).hasText("two");
        assertThat(page.locator(".turn.assistant .versions")).containsText("2/2");
        actionButton("edit").click();
        page.fill(".editor textarea", "Second");
        page.press(".editor textarea", "Enter");

        assertThat(answer()).hasText("three");
        assertThat(sentMessages(1)).containsExactly("user: First");
        assertThat(sentMessages(2)).containsExactly("user: Second");
        page.locator(".turn.user [data-do=version]").first().click();
        assertThat(answer()).hasText("two");
        page.reload();
        assertThat(answer()).hasText("two");
    }

    @Test
    void shouldExportConversationsAsMessagesWithTheSystemMessage() throws IOException {
        open("en-GB", 1280);
        server.answer("Hello ", "\"you\"");
        server.answer("Bye");
        page.click("#open-settings");
        page.fill("#set-system", "Be brief");
        page.fill("#set-temperature", "0.2");
        ask("Hi\nthere");
        assertThat(answer()).hasText("Hello \"you\"");
        assertThat(server.requests.get(0).get("temperature").asDouble()).isEqualTo(0.2);
        assertThat(server.requests.get(0).has("top_p"))
                .as("the model's default")
                .isFalse();
        String line =
                "{\"messages\":[{\"role\":\"system\",\"content\":\"Be brief\"},{\"role\":\"user\",\"content\":\"Hi\\nthere\"},"
                        + "{\"role\":\"assistant\",\"content\":\"Hello \\\"you\\\"\"}]}";

        assertThat(exported("#export")).containsExactly(line);
        page.click("#new");
        ask("Go");
        assertThat(answer()).hasText("Bye");
        List<String> all = exported("#export-all");
        assertThat(all).hasSize(2).contains(line);
        assertThat(new ObjectMapper().readTree(all.get(0)).get("messages")).hasSize(3);
    }

    @Test
    void shouldUseAChineseLocaleAndFitAPhone() {
        open("zh-CN", 390);
        server.answer("钢是**铁**和碳的合金。", "\n\n```\n" + "long ".repeat(60) + "\n```");

        ask("钢是什么？");

        assertThat(answer().locator("strong")).hasText("铁");
        assertThat(page.locator("html")).hasAttribute("lang", "zh-CN");
        assertThat(page.locator("#send")).hasText("发送");
        assertThat(((Number) page.evaluate("document.documentElement.scrollWidth")).intValue())
                .isLessThanOrEqualTo(390);
        screenshot("chat-phone-zh");
        page.click("#open-list");
        assertThat(page.locator("#conversations button")).hasText("钢是什么？");
        assertThat(visit.accessibilityViolations()).isEmpty();
        page.keyboard().press("Escape");
        page.click("#tongue");
        assertThat(page.locator("#send")).hasText("Send");
    }

    @Test
    void shouldNotSubmitOnEnterDuringImeComposition() {
        open("zh-CN", 1280);
        page.fill("#input", "gang");

        page.evaluate("for (const how of [{isComposing: true}, {keyCode: 229}]) document.getElementById('input')"
                + ".dispatchEvent(new KeyboardEvent('keydown', {key: 'Enter', bubbles: true, ...how}))");
        page.press("#input", "Shift+Enter");

        assertThat(page.locator("#input")).hasValue("gang\n");
        assertThat(page.locator(".turn")).hasCount(0);
        assertThat(server.requests).isEmpty();
    }

    @Test
    void shouldDropTheOldestTurnsWhenTheContextOverflows() {
        open("en-GB", 1280);
        server.answer("one");
        server.answer("two");
        server.answer(new StubChatServer.Answer.HttpError(400, "context_length_exceeded", "600 tokens, 512 fit"));
        server.answer("three");
        page.click("#open-settings");
        page.fill("#set-system", "Be brief");
        for (String question : List.of("A", "B", "C")) {
            ask(question);
            assertThat(page.locator("#send")).hasText("Send");
        }

        assertThat(answer()).hasText("three");
        assertThat(sentMessages(3)).containsExactly("system: Be brief", "user: B", "assistant: two", "user: C");
        assertThat(page.locator(".turn.left-out .text")).hasText(new String[] {"A", "one"});
        assertThat(page.locator(".border")).containsText("longer than the context of 512 tokens");
        visit.ignoreErrors("400");
    }

    @Test
    void shouldUseTextCompletionForABaseModel() throws IOException {
        open("en-GB", 1280);
        page.selectOption("#model", StubChatServer.BASE_MODEL);
        assertThat(page.locator("#notices")).containsText("only completes text");
        server.answer(" upon");
        server.answer(" a time");

        ask("Once");
        assertThat(answer()).hasText("Once upon");
        actionButton("more").click();

        assertThat(answer()).hasText("Once upon a time");
        assertThat(server.requests.get(1).get("prompt").asText()).isEqualTo("Once upon");
        assertThat(exported("#export")).containsExactly("{\"text\":\"Once upon a time\"}");
    }

    @Test
    void shouldShowErrorsAndOfferARetry() {
        open("en-GB", 1280);
        server.answer(new StubChatServer.Answer.HttpError(429, "queue_full", "8 requests wait"));
        server.answer(new StubChatServer.Answer.MidStreamFailure("Ir", "the worker was killed"));
        server.answer("Iron");

        ask("What?");
        assertThat(page.locator(".turn .bad")).containsText("“8 requests wait” Wait 3 s.");
        actionButton("retry").click();
        assertThat(page.locator(".turn .bad")).containsText("the worker was killed");
        assertThat(answer()).hasText("Ir");
        screenshot("chat-failed");
        actionButton("retry").click();

        assertThat(answer()).hasText("Iron");
        visit.ignoreErrors("429");
    }

    @Test
    void shouldPromptForTheApiKeyOncePerTab() {
        open("en-GB", 1280);
        server.requireKey("secret");
        server.answer("Iron");

        ask("What?");
        page.fill("#key-value", "wrong");
        page.keyboard().press("Enter");
        assertThat(page.locator("#key-refused")).hasText("The server refused this key.");
        assertThat(visit.accessibilityViolations()).isEmpty();
        page.fill("#key-value", "secret");
        page.keyboard().press("Enter");

        assertThat(answer()).hasText("Iron");
        page.reload();
        assertThat(page.locator("#model")).isEnabled();
        assertThat(page.locator("#key")).isHidden();
        assertThat(page.evaluate("JSON.stringify(localStorage)").toString()).doesNotContain("secret");
        visit.ignoreErrors("401");
    }
}
