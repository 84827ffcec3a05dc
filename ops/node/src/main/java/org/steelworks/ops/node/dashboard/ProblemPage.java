package org.steelworks.ops.node.dashboard;

import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.PageLayout;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.http.Problem;

/** The error page. */
final class ProblemPage {
    private static final int NOT_FOUND = 404;

    private ProblemPage() {}

    /**
     * Renders the page.
     *
     * @param path the requested path
     * @param requestId the id under which the node's log has details
     */
    static String render(Language language, String path, Problem problem, String requestId) {
        Words words = new Words(language);
        String title = words.translate(problem.status() == NOT_FOUND ? "problem.missing" : "problem.failed");
        return new PageLayout(language, path).renderStatic(title, html -> {
            html.open("section", "class", "login panel").element("h1", title);
            html.element("p", problem.detail(), "class", "reason bad");
            html.element("p", problem.hint());
            html.element("p", words.translate("problem.id", problem.code(), requestId), "class", "note");
            html.open("p")
                    .element("a", words.translate("problem.back"), "href", "/")
                    .close("p");
            html.close("section");
        });
    }
}
