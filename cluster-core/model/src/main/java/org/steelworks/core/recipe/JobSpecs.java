package org.steelworks.core.recipe;

import java.util.List;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.EvaluationSpec;
import org.steelworks.core.spec.PrepareSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.spec.VerificationSpec;

/** Builds the specifications of jobs that do not train, and the cluster section of all jobs. */
final class JobSpecs {
    private JobSpecs() {}

    static RunSpec prepareSpec(RecipeValues values) {
        ClusterSpec cluster = cluster(values, 1, ClusterSpec.FingerprintMismatchPolicy.WAIT);
        PrepareSpec prepare = new PrepareSpec(
                values.list("prepare.in", String.class),
                values.text("prepare.recipe"),
                ((List<?>) values.get("prepare.skip_operators"))
                        .stream().map(String.class::cast).toList(),
                values.list("prepare.decontaminate", String.class),
                values.text("prepare.out"),
                values.text("prepare.document"),
                values.text("prepare.encoding"),
                (boolean) values.get("prepare.trace"),
                ((Long) values.get("prepare.trace_sample")).intValue());
        values.throwIfInvalid();
        return new RunSpec.Prepare(prepare, cluster);
    }

    static RunSpec verifySpec(RecipeValues values) {
        long from = values.getLong("verify.from");
        long to = values.getLong("verify.to");
        if (to != 0 && from > to) {
            values.addContradiction(
                    "verify.from",
                    "the value " + from + " is after verify.to " + to,
                    "Set verify.to to the last step, or to 0 for the newest step in the ledger");
        }
        values.throwIfInvalid();
        return new RunSpec.Verification(
                new VerificationSpec(values.text("verify.run"), values.text("verify.checkpoints"), from, to),
                new ClusterSpec(
                        1,
                        values.getInt("cluster.workers.max"),
                        1,
                        1,
                        ClusterSpec.FingerprintMismatchPolicy.WAIT,
                        ClusterSpec.AUDIT_AUTO));
    }

    static RunSpec evalSpec(RecipeValues values) {
        ClusterSpec cluster = cluster(values, 1, ClusterSpec.FingerprintMismatchPolicy.WAIT);
        List<String> tasks = values.list("eval.tasks", String.class);
        if (tasks.isEmpty()
                || tasks.stream().distinct().count() < tasks.size()
                || !EvaluationSpec.TASKS.containsAll(tasks)) {
            values.addContradiction(
                    "eval.tasks",
                    "the value " + tasks + " is not a list of distinct, known tasks",
                    "There are " + String.join(", ", EvaluationSpec.TASKS));
        }
        if (!EvaluationSpec.EXACT.equals(values.text("eval.reward")) && !tasks.contains("examples")) {
            values.addContradiction(
                    "eval.reward",
                    "a reward scores only the task examples",
                    "Add examples to eval.tasks, or leave out eval.reward");
        }
        boolean chat = (boolean) values.get("eval.chat");
        boolean scoreByLetterProbability = (boolean) values.get("eval.letters");
        boolean chainOfThought = (boolean) values.get("eval.reasoned");
        if ((scoreByLetterProbability && (chat || chainOfThought))
                || ("lm-eval".equals(values.text("eval.style")) && (chat || chainOfThought))) {
            values.addContradiction(
                    "eval.letters",
                    "scoring by letter probabilities and scoring by chat answers are both selected",
                    "Leave out eval.chat and eval.reasoned, or eval.letters and the style lm-eval");
        }
        values.throwIfInvalid();
        return new RunSpec.Evaluation(
                new EvaluationSpec(
                        values.text("eval.model"),
                        values.text("eval.tokenizer"),
                        tasks,
                        values.text("eval.data"),
                        values.getLong("eval.limit"),
                        values.getInt("eval.few_shot"),
                        chat,
                        chainOfThought,
                        (boolean) values.get("eval.partial"),
                        (boolean) values.get("eval.letters"),
                        values.text("eval.style"),
                        values.text("eval.split"),
                        values.text("eval.reward"),
                        values.text("eval.checkpoints"),
                        values.choice("eval.device", TrainSpec.Device.class),
                        values.choice("eval.precision", TrainSpec.Precision.class)),
                cluster);
    }

    static ClusterSpec cluster(
            RecipeValues values, long replicas, ClusterSpec.FingerprintMismatchPolicy otherMachines) {
        long min = values.getLong("cluster.workers.min");
        long max = values.getLong("cluster.workers.max");
        if (min > max) {
            values.addContradiction(
                    "cluster.workers.min",
                    "the value " + min + " is more than cluster.workers.max " + max,
                    "Make min at most max");
            values.throwIfInvalid();
        }
        return new ClusterSpec(
                (int) min,
                (int) max,
                (int) replicas,
                values.getInt("cluster.threads_per_worker"),
                otherMachines,
                ClusterSpec.AUDIT_AUTO);
    }
}
