package org.steelworks.ops.node.dashboard;

import java.nio.file.Path;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.PageLayout;
import org.steelworks.ops.node.dashboard.page.Words;

/** The sign-in page, which asks for a token. */
final class LoginPage {
    private LoginPage() {}

    /**
     * Renders the page.
     *
     * @param tokenFile the file with the initial token
     * @param redirectPath the page to open after signing in
     * @param tokenRejected whether a token was just rejected
     */
    static String render(Language language, Path tokenFile, String redirectPath, boolean tokenRejected) {
        Words words = new Words(language);
        return new PageLayout(language, "/ui/login").renderStatic(words.translate("login.title"), html -> {
            html.open("section", "class", "login panel").element("h1", words.translate("login.title"));
            html.element("p", words.translate("login.how"), "class", "note");
            html.open("pre")
                    .element("code", "cat " + tokenFile.toAbsolutePath())
                    .close("pre");
            html.open("form", "method", "post", "action", "/ui/login", "id", "login");
            html.open("input", "type", "hidden", "name", "next", "value", redirectPath);
            html.element("label", words.translate("login.label"), "for", "token");
            html.open(
                    "input",
                    "type",
                    "password",
                    "id",
                    "token",
                    "name",
                    "token",
                    "autocomplete",
                    "off",
                    "required",
                    "",
                    "aria-describedby",
                    tokenRejected ? "refused" : null,
                    "data-refused",
                    tokenRejected ? "" : null);
            if (tokenRejected) {
                html.element(
                        "p", words.translate("login.refused"), "id", "refused", "class", "reason bad", "role", "alert");
            }
            html.element("button", words.translate("login.enter"), "type", "submit")
                    .close("form")
                    .close("section");
        });
    }
}
