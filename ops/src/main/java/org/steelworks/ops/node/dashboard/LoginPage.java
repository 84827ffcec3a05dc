package org.steelworks.ops.node.dashboard;

import java.nio.file.Path;

/** The sign-in page, which asks for a token. */
final class LoginPage {
    private LoginPage() {}

    /**
     * Renders the page.
     *
     * @param tokenFile the file with the initial token
     * @param next the page to open after signing in
     * @param refused whether a token was just rejected
     */
    static String render(Language language, Path tokenFile, String next, boolean refused) {
        Words words = new Words(language);
        return new Frame(language, "/ui/login").plain(words.translate("login.title"), html -> {
            html.open("section", "class", "login panel").element("h1", words.translate("login.title"));
            html.element("p", words.translate("login.how"), "class", "note");
            html.open("pre")
                    .element("code", "cat " + tokenFile.toAbsolutePath())
                    .close("pre");
            html.open("form", "method", "post", "action", "/ui/login", "id", "login");
            html.open("input", "type", "hidden", "name", "next", "value", next);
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
                    refused ? "refused" : null,
                    "data-refused",
                    refused ? "" : null);
            if (refused) {
                html.element(
                        "p", words.translate("login.refused"), "id", "refused", "class", "reason bad", "role", "alert");
            }
            html.element("button", words.translate("login.enter"), "type", "submit")
                    .close("form")
                    .close("section");
        });
    }
}
