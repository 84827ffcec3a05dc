package org.steelworks.ops.run.scores;

import java.util.Map;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.Thinking;
import org.steelworks.eval.run.EvalSpec;
import org.steelworks.eval.run.PromptOptions;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.eval.task.Style;

/**
 * Describes a task's evaluation settings as {@code steel eval} options. Equal descriptions mean identical questions.
 */
final class EvalRequest {
    private EvalRequest() {}

    static String of(EvalSpec spec, EvalTask task) {
        StringBuilder text = new StringBuilder("--tasks ").append(task.key());
        if (task == EvalTask.PERPLEXITY || task.readsCustomFiles()) {
            // these tasks run on arbitrary data, whereas a benchmark's questions do not depend on their path
            text.append(" --data ").append(spec.data(task).toAbsolutePath().normalize());
        }
        if (spec.limit() != EvalSpec.ALL) {
            text.append(" --limit ").append(spec.limit());
        }
        if (spec.fewShot() > 0) {
            text.append(" --few-shot ").append(spec.fewShot());
        }
        PromptOptions options = spec.promptOptions();
        flag(text, " --chat", options.chat());
        flag(text, " --letters", options.scoreByLetterLikelihood());
        flag(text, " --reasoned", options.chainOfThought());
        flag(text, " --thinking " + options.thinking().key(), options.thinking() != Thinking.AUTO);
        flag(text, " --base " + spec.base(), spec.base() != null);
        flag(text, " --style " + options.style().key(), options.style() != Style.ORIGINAL);
        flag(text, " --split " + options.split(), !options.split().isEmpty());
        if (options.examples().environment() == null) {
            flag(text, " --reward " + options.reward().name(), task == EvalTask.EXAMPLES);
        } else {
            text.append(options.examples().environment().arguments());
        }
        if (task == EvalTask.EXAMPLES) {
            Map<FieldRole, String> columns = options.examples().columns();
            flag(text, " --prompt " + columns.get(FieldRole.PROMPT), columns.containsKey(FieldRole.PROMPT));
            flag(text, " --answer " + columns.get(FieldRole.ANSWER), columns.containsKey(FieldRole.ANSWER));
            flag(text, " --classes", options.examples().classes());
        }
        if (spec.promptMappers() != null) {
            String names = spec.promptMappers().isEmpty() ? "none" : String.join(",", spec.promptMappers());
            text.append(" --prompt-mappers ").append(names);
        }
        return text.toString();
    }

    private static void flag(StringBuilder text, String option, boolean enabled) {
        text.append(enabled ? option : "");
    }
}
