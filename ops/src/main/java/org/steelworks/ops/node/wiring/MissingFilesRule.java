package org.steelworks.ops.node.wiring;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.recipe.RecipeProblem;
import org.steelworks.ops.node.http.RecipeCheck;

/**
 * Whether a recipe may become a job although files that it names are not on the node that was asked. What data nodes read
 * may be on another one, under the same path or as a copy; what control nodes read may be on another one of those.
 *
 * @param node that was asked
 * @param others whether other nodes belong to the cluster, or may join it
 * @param otherControl whether some of them run jobs, too
 */
record MissingFilesRule(String node, boolean others, boolean otherControl) {
    RecipeCheck.Found decide(List<RecipeFiles.Missing> all) {
        List<String> missing = new ArrayList<>();
        List<String> unchecked = new ArrayList<>();
        for (RecipeFiles.Missing each : all) {
            RecipeProblem problem = each.problem();
            String what = problem.key() + ": " + problem.what();
            if (otherControl || (others && each.ofData())) {
                unchecked.add(what + " on " + node + "; another node must have it");
            } else {
                missing.add(problem.place() + ": " + what + ". " + problem.hint());
            }
        }
        return new RecipeCheck.Found(missing, unchecked);
    }
}
