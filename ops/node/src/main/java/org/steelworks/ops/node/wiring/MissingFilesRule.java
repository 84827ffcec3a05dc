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
 * @param hasOtherNodes whether other nodes belong to the cluster, or may join it
 * @param hasOtherControlNodes whether there are other control nodes
 */
record MissingFilesRule(String node, boolean hasOtherNodes, boolean hasOtherControlNodes) {
    RecipeCheck.Result decide(List<RecipeFiles.Missing> missingFiles) {
        List<String> missing = new ArrayList<>();
        List<String> unchecked = new ArrayList<>();
        for (RecipeFiles.Missing file : missingFiles) {
            RecipeProblem problem = file.problem();
            String description = problem.key() + ": " + problem.message();
            if (hasOtherControlNodes || (hasOtherNodes && file.readByDataNodes())) {
                unchecked.add(description + " on " + node + "; another node must have it");
            } else {
                missing.add(problem.location() + ": " + description + ". " + problem.hint());
            }
        }
        return new RecipeCheck.Result(missing, unchecked);
    }
}
