package org.steelworks.ops.cli.recipe;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeSchema;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.node.wiring.RecipeFiles;
import org.steelworks.ops.run.data.ShardCheck;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code steel config}: validates and prints recipes without running them. */
@Command(
        name = "config",
        description = "Validate a recipe, print it with all defaults, or print the recipe schema.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "(schema|print|validate)")
public final class ConfigCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "missing subcommand: schema, print or validate");
    }

    @Command(
            name = "schema",
            description = "Print the JSON Schema of recipes, for editors.",
            mixinStandardHelpOptions = true)
    int schema() {
        spec.commandLine().getOut().print(RecipeSchema.json());
        return 0;
    }

    @Command(
            name = "print",
            description = "Print a recipe with all keys, including defaults, and the source of each value.",
            mixinStandardHelpOptions = true)
    int print(
            @Mixin RecipeOptions recipe,
            @Option(names = "--plain", description = "Omit the sources. The output is a recipe for the same run.")
                    boolean plain) {
        Recipe resolved = recipe.read();
        spec.commandLine()
                .getOut()
                .print(
                        plain
                                ? resolved.resolvedYaml()
                                : RecipeWarnings.tokens(resolved).recipe().fullYamlWithOrigins());
        return 0;
    }

    @Command(
            name = "validate",
            description = "Validate recipes and print all errors. Exits with code 2 if a recipe is invalid, otherwise"
                    + " with 4 if a recipe file is missing. If a file that a recipe names is missing, that is only"
                    + " a warning.",
            mixinStandardHelpOptions = true)
    int validate(
            @picocli.CommandLine.Parameters(paramLabel = "RECIPE", arity = "1..*", description = "Recipe files.")
                    List<Path> recipes,
            @Option(names = "--set", paramLabel = "a.b=c", description = "Override a recipe key; may be repeated.")
                    List<String> overrides) {
        int exitCode = 0;
        for (Path recipe : recipes) {
            try {
                Recipe resolved =
                        RecipeOptions.read(spec, recipe, overrides == null ? new ArrayList<>() : overrides, null);
                ShardCheck.require(resolved, null);
                spec.commandLine().getOut().println(recipe + ": ok");
                RecipeFiles.missing(resolved)
                        .forEach(missing -> spec.commandLine().getErr().println("warning: " + missing.problem()));
                RecipeAdvice.of(resolved)
                        .forEach(advice -> spec.commandLine().getErr().println("warning: " + advice));
                RecipeWarnings.printMistakes(resolved, spec.commandLine().getErr());
            } catch (RecipeException e) {
                exitCode = CommandFailure.USAGE;
                spec.commandLine().getErr().println(e.getMessage());
            } catch (CommandFailure e) {
                exitCode = exitCode == 0 ? e.exitCode() : exitCode;
                spec.commandLine().getErr().println(e.getMessage());
            }
        }
        return exitCode;
    }
}
