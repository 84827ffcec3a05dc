package org.steelworks.ops.node.wiring;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.recipe.RecipeProblem;
import org.steelworks.ops.node.http.RecipeCheck;

/**
 * Decides whether a recipe may be submitted although some of its files are missing on this node. Data may be on another
 * data node, under the same path or as a copy. Any file may be on another control node.
 *
 * @param node the name of the node that received the submission
 * @param others whether other nodes belong to the cluster, or may join it
 * @param otherControl whether there are other control nodes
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
