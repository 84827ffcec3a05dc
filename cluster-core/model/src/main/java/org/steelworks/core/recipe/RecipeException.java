package org.steelworks.core.recipe;

import java.util.List;
import java.util.stream.Collectors;

/** Thrown for an invalid recipe. It carries all problems, and its message has one line for each. */
public final class RecipeException extends RuntimeException {
    private final transient List<RecipeProblem> problems;

    public RecipeException(List<RecipeProblem> problems) {
        super(problems.stream().map(RecipeProblem::toString).collect(Collectors.joining(System.lineSeparator())));
        this.problems = List.copyOf(problems);
    }

    /** Returns the problems in recipe order. Never empty. */
    public List<RecipeProblem> problems() {
        return problems;
    }
}
