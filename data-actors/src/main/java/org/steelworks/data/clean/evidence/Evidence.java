package org.steelworks.data.clean.evidence;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.steelworks.data.clean.Filter;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.StatisticRange;

/**
 * Examples and statistics that show the effect of a recipe's operators, for the report.
 *
 * @param operators one entry per operator, in recipe order
 */
public record Evidence(List<OperatorEvidence> operators) {
    public Evidence {
        operators = List.copyOf(operators);
    }

    /** Returns empty evidence. */
    public static Evidence none(OperatorRecipe recipe) {
        return new Evidence(Collections.nCopies(recipe.operators().size(), OperatorEvidence.NONE));
    }

    /** Merges with {@code later}, whose documents must follow these in the input. */
    public Evidence merge(Evidence later, OperatorRecipe recipe) {
        List<OperatorEvidence> merged = new ArrayList<>();
        for (int i = 0; i < operators.size(); i++) {
            merged.add(operators.get(i).merge(later.operators.get(i), range(recipe, i)));
        }
        return new Evidence(merged);
    }

    /** Returns a copy with an offset added to every document index. */
    public Evidence withIndexOffset(long offset) {
        return new Evidence(operators.stream()
                .map(operator -> operator.withIndexOffset(offset))
                .toList());
    }

    static StatisticRange range(OperatorRecipe recipe, int operator) {
        return recipe.operators().get(operator) instanceof Filter filter ? filter.range() : null;
    }
}
