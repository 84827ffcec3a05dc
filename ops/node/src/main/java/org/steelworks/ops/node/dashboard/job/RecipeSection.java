package org.steelworks.ops.node.dashboard.job;

import java.util.stream.Collectors;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.admin.support.Redaction;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.http.Problem;
import org.steelworks.ops.node.http.ShownRecipe;

/** A job's recipe with its secrets hidden, or the reason why it cannot be shown. */
record RecipeSection(Html html, Words words) {
    void render(JobView job, ShownRecipe recipe) {
        new Sections(html, words).open("recipe", words.translate("recipe.title"));
        Problem problem = recipe.problem();
        if (problem != null) {
            String cause = Redaction.redact(problem.detail());
            html.element("p", words.translate("recipe.failed", job.id(), cause), "class", "reason bad");
            html.element("p", problem.hint());
            if (recipe.requestId() != null) {
                html.element("p", words.translate("problem.id", problem.code(), recipe.requestId()), "class", "note");
            }
            html.close("section");
            return;
        }
        if (recipe.values().isEmpty()) {
            html.element("p", words.translate("recipe.none"), "class", "nothing")
                    .close("section");
            return;
        }
        html.open("details", "id", "recipe-keys")
                .element(
                        "summary",
                        words.translate("recipe.keys", recipe.values().size()));
        String lines = recipe.values().entrySet().stream()
                .map(key -> key.getKey() + ": " + Redaction.redact(key.getValue()))
                .collect(Collectors.joining("\n"));
        html.open("pre").raw(Html.escaped(lines)).close("pre").close("details").close("section");
    }
}
