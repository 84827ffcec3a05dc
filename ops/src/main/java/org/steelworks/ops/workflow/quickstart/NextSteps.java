package org.steelworks.ops.workflow.quickstart;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Suggests commands to try after a quickstart. They work when pasted into the current folder or the checkout.
 *
 * @param home the checkout
 * @param workingDir the shell's working directory
 * @param dir the quickstart's absolute folder
 * @param workers the worker count of the quickstart's recipe
 */
record NextSteps(Path home, Path workingDir, Path dir, int workers) {

    /** Uses this process's working directory, and the checkout that the launcher passed in. */
    static NextSteps of(Path dir, int workers) {
        Path workingDir = Path.of("").toAbsolutePath();
        return new NextSteps(
                Path.of(System.getProperty("steel.home", workingDir.toString())), workingDir, dir, workers);
    }

    /**
     * Returns the suggestions after the bundled quickstart.
     *
     * @param question a question that the model can answer; may be empty
     * @param prompt a text that the model can continue
     * @param deviceOption the option that selects the same device, with a leading space; may be empty
     */
    List<String> lines(String question, String prompt, long seed, String deviceOption) {
        String launcherCommand = launcherCommand();
        String model = shellPath(dir.resolve("model"));
        return List.of(
                "",
                question.isEmpty()
                        ? "Chat with the model, or generate text:"
                        : "Chat with the model (" + question + "), or generate text:",
                "  " + launcherCommand + " chat " + model,
                "  " + launcherCommand + " serve " + model + "     # in a browser",
                "  " + launcherCommand + " generate --model " + model + " --prompt " + quoted(prompt)
                        + " --max-new-tokens 60",
                "Reproduce the same weights without kills, and verify every checksum:",
                "  " + launcherCommand + " quickstart --workers 1 --kills 0" + deviceOption
                        + (seed == QuickstartSpec.DEFAULT_SEED ? "" : " --seed " + seed) + " --dir "
                        + shellPath(dir.resolveSibling(dir.getFileName() + "-calm")),
                "  " + launcherCommand + " checkpoint verify " + shellPath(dir.resolve("run")),
                "Train a model on your own text, from any folder (this example uses the bundled stories):",
                "  " + launcherCommand + " quickstart --in " + shellPath(dir.resolve("clean/stories.jsonl"))
                        + " --minutes 5",
                "The dashboard stopped with this command. Start a cluster that keeps running (dashboard at"
                        + " http://127.0.0.1:7600):",
                "  " + launcherCommand + " up --workers " + workers + " --dir " + shellPath(dir.resolve("cluster")),
                "  " + launcherCommand + " submit " + shellPath(dir.resolve("recipe.yaml"))
                        + " --follow     # in a second terminal");
    }

    /**
     * Returns the suggestions after a quickstart on the user's text.
     *
     * @param question empty if the text has no conversations
     */
    List<String> afterOwnText(String prompt, String question) {
        String launcherCommand = launcherCommand();
        String generate = "  " + launcherCommand + " generate --model " + shellPath(dir.resolve("model"));
        List<String> lines = new ArrayList<>(List.of(
                "",
                "Generate text:",
                generate + " --prompt " + quoted(prompt) + " --max-new-tokens 200 --temperature 0.8"));
        if (!question.isEmpty()) {
            lines.add("Chat with the model (" + question + "):");
            lines.add("  " + launcherCommand + " chat " + shellPath(dir.resolve("model")));
            lines.add("  " + launcherCommand + " serve " + shellPath(dir.resolve("model")) + "     # in a browser");
        }
        lines.addAll(List.of(
                "Train it longer, or edit the recipe and train from scratch:",
                "  " + launcherCommand + " continue " + shellPath(dir.resolve("run")) + " --steps +200",
                "  " + launcherCommand + " train " + shellPath(dir.resolve("recipe.yaml")) + " --dir "
                        + shellPath(dir.resolve("run-2")),
                "See what was read, kept and dropped, and why:",
                "  " + shellPath(dir.resolve("clean/report.html"))));
        return lines;
    }

    /** Suggests a pretrained model for a text that has fewer than {@code minTokens} tokens. */
    List<String> fromPretrained(long tokens, long minTokens) {
        String run = shellPath(dir.resolve("pretrained-run"));
        return List.of(
                "",
                String.format(
                        Locale.ROOT,
                        "Your text has %,d tokens. That is too small to train a useful model from scratch, which needs %,d or more.",
                        tokens,
                        minTokens),
                "For better results, start from a pretrained model (a 270 MB download that knows mainly English):",
                "  " + launcherCommand() + " finetune " + OwnTextRecipe.PRETRAINED + " --data "
                        + shellPath(dir.resolve("clean")) + " --out " + shellPath(dir.resolve("finetuned")),
                "Or do the same step by step, with a recipe that you can edit:",
                "  " + launcherCommand() + " pack --in " + shellPath(dir.resolve("clean")) + " --tokenizer "
                        + OwnTextRecipe.PRETRAINED + " --block " + (OwnTextRecipe.PRETRAINED_SEQUENCE + 1) + " --out "
                        + shellPath(dir.resolve("pretrained-shards")),
                "  " + launcherCommand() + " train " + shellPath(dir.resolve("pretrained.yaml")) + " --dir " + run
                        + " --workers 1",
                "  " + launcherCommand() + " generate --model " + run + " --prompt 'Your words'");
    }

    private String launcherCommand() {
        return home.equals(workingDir) ? "./steel" : shellPath(home.resolve("steel"));
    }

    private static String quoted(String text) {
        return "'" + text.replace("'", "'\\''") + "'";
    }

    /** Formats a path for the shell. It is relative if the working directory is the checkout and contains the path. */
    private String shellPath(Path path) {
        boolean relative = home.equals(workingDir) && path.startsWith(workingDir);
        String text = (relative ? workingDir.relativize(path) : path).toString();
        return text.matches("[\\p{L}\\p{N}_./+@%=:,-]+") ? text : quoted(text);
    }
}
