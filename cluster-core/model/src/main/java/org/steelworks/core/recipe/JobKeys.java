package org.steelworks.core.recipe;

import static org.steelworks.core.recipe.RecipeKey.DefaultValue.builtIn;
import static org.steelworks.core.recipe.RecipeKey.DefaultValue.mandatory;
import static org.steelworks.core.recipe.RecipeKeys.CONFIGURES_WORKERS;
import static org.steelworks.core.recipe.RecipeKeys.COUNT;
import static org.steelworks.core.recipe.RecipeKeys.COUNT_OR_ZERO;
import static org.steelworks.core.recipe.RecipeKeys.EVAL;
import static org.steelworks.core.recipe.RecipeKeys.MODEL;
import static org.steelworks.core.recipe.RecipeKeys.PATH;
import static org.steelworks.core.recipe.RecipeKeys.PATH_OR_NULL;
import static org.steelworks.core.recipe.RecipeKeys.PREPARE;
import static org.steelworks.core.recipe.RecipeKeys.STEPS;
import static org.steelworks.core.recipe.RecipeKeys.STEPS_OR_ZERO;
import static org.steelworks.core.recipe.RecipeKeys.TOKENIZER;
import static org.steelworks.core.recipe.RecipeKeys.TRAINING;
import static org.steelworks.core.recipe.RecipeKeys.USES_WORKERS;
import static org.steelworks.core.recipe.RecipeKeys.VERIFY;
import static org.steelworks.core.recipe.RecipeKeys.choice;
import static org.steelworks.core.recipe.RecipeKeys.key;

import java.util.List;
import org.steelworks.core.recipe.type.ListTypes;
import org.steelworks.core.recipe.type.PathTypes;
import org.steelworks.core.recipe.type.ScalarTypes;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.EvaluationSpec;
import org.steelworks.core.spec.PrepareSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec;

/** Declares the keys of jobs that do not train, and the cluster keys of all jobs. */
final class JobKeys {
    private JobKeys() {}

    static void declarePrepareKeys() {
        key(
                "prepare.in",
                new PathTypes.Paths(false),
                mandatory(),
                PREPARE,
                "Files, folders, and s3:// or hf:// URLs to clean, in order.");
        key(
                "prepare.recipe",
                PathTypes.operators(),
                builtIn(PrepareSpec.STEEL_TEXT),
                PREPARE,
                "Cleaning operators: the name of a built-in recipe, or a recipe file.");
        key("prepare.skip_operators", new ListTypes.Strings(), builtIn(List.of()), PREPARE, "Operators to leave out.");
        key(
                "prepare.decontaminate",
                new PathTypes.Paths(true),
                builtIn(List.of()),
                PREPARE,
                "Benchmark files, folders, and s3:// or hf:// URLs. Documents that contain one of their questions are dropped.");
        key(
                "prepare.out",
                PATH_OR_NULL,
                builtIn(null),
                PREPARE,
                "Output folder; null: give it to steel prepare with --out.");
        key(
                "prepare.document",
                new ScalarTypes.Choice(PrepareSpec.DOCUMENTS),
                builtIn(PrepareSpec.AUTO),
                PREPARE,
                "How text files are split into documents; auto: by paragraph in jobs, by file in steel " + "prepare.");
        key(
                "prepare.encoding",
                new ScalarTypes.Choice(PrepareSpec.ENCODINGS),
                builtIn(PrepareSpec.AUTO),
                PREPARE,
                "Encoding of all text files; auto: detected for each file.");
        key("prepare.trace", new ScalarTypes.BooleanType(), builtIn(false), PREPARE, "Whether trace.jsonl is written.");
        key(
                "prepare.trace_sample",
                new ScalarTypes.IntegerType(0, 1_000_000),
                builtIn(0L),
                PREPARE,
                "Number of documents sampled for trace.jsonl; 0: all or none, according to prepare.trace.");
    }

    static void declareEvalKeys() {
        key("eval.model", MODEL, mandatory(), EVAL, "Model folder, hub name, checkpoint, run or RUN@STEP.");
        key(
                "eval.tokenizer",
                TOKENIZER,
                builtIn(null),
                EVAL,
                "Folder or hub name of the tokenizer; null: the model's own.");
        key(
                "eval.tasks",
                new ListTypes.Strings(),
                mandatory(),
                EVAL,
                "Benchmarks to run: " + String.join(", ", EvaluationSpec.TASKS) + ".");
        key("eval.data", PATH, mandatory(), EVAL, "Folder or hf:// URL with the benchmark data.");
        key("eval.limit", STEPS_OR_ZERO, builtIn(0L), EVAL, "Maximum samples per task or subject; 0: all.");
        key("eval.few_shot", COUNT_OR_ZERO, builtIn(0L), EVAL, "Number of few-shot examples in a prompt.");
        key(
                "eval.chat",
                new ScalarTypes.BooleanType(),
                builtIn(false),
                EVAL,
                "Whether cmmlu is scored by generated chat answers instead of the letters' probabilities.");
        key(
                "eval.reasoned",
                new ScalarTypes.BooleanType(),
                builtIn(false),
                EVAL,
                "Whether ceval uses chain-of-thought prompts.");
        key(
                "eval.partial",
                new ScalarTypes.BooleanType(),
                builtIn(false),
                EVAL,
                "Whether a benchmark is scored even if subjects are missing.");
        key(
                "eval.letters",
                new ScalarTypes.BooleanType(),
                builtIn(false),
                EVAL,
                "Whether ceval is scored by the letters' probabilities instead of generated chat answers.");
        key(
                "eval.style",
                new ScalarTypes.Choice(EvaluationSpec.STYLES),
                builtIn("original"),
                EVAL,
                "Prompt style: Steel-LLM's (original) or lm-evaluation-harness's (lm-eval).");
        key(
                "eval.split",
                new ScalarTypes.Choice(EvaluationSpec.SPLITS),
                builtIn("usual"),
                EVAL,
                "Dataset split; usual: val for ceval, hellaswag, piqa and winogrande, test for the others.");
        key(
                "eval.reward",
                new ScalarTypes.Choice(EvaluationSpec.REWARDS),
                builtIn(EvaluationSpec.EXACT),
                EVAL,
                "How the task examples is scored: by exact match or by a built-in reward of GRPO.");
        key(
                "eval.checkpoints",
                new ScalarTypes.Choice(EvaluationSpec.CHECKPOINTS),
                builtIn("newest"),
                EVAL,
                "Which checkpoints of a run to evaluate: the newest, or all as they appear until the run " + "ends.");
        key(
                "eval.device",
                choice(TrainSpec.Device.values(), TrainSpec.Device::key),
                builtIn("cpu"),
                EVAL,
                "Evaluation device: the CPU, or one NVIDIA GPU per worker.");
        key(
                "eval.precision",
                choice(TrainSpec.Precision.values(), TrainSpec.Precision::key),
                builtIn("fp32"),
                EVAL,
                "Precision of the matrix products.");
    }

    static void declareVerifyKeys() {
        key("verify.run", PATH, mandatory(), VERIFY, "Folder of the run whose steps are recomputed.");
        key(
                "verify.checkpoints",
                PATH_OR_NULL,
                builtIn(null),
                VERIFY,
                "The run's checkpoint folder; null: the folder that the run uses.");
        key("verify.from", STEPS, builtIn(1L), VERIFY, "First step to compare with the run's ledger.");
        key("verify.to", STEPS_OR_ZERO, builtIn(0L), VERIFY, "Last step; 0: the newest in the ledger.");
    }

    static void declareClusterKeys() {
        key(
                "cluster.workers.min",
                COUNT,
                builtIn(1L),
                CONFIGURES_WORKERS,
                "Minimum number of free workers needed to start the run.");
        key("cluster.workers.max", COUNT, builtIn(8L), USES_WORKERS, "Maximum number of workers.");
        key(
                "cluster.replicas",
                new ScalarTypes.Replicas(),
                builtIn((long) ClusterSpec.ALL),
                TRAINING,
                "Number of workers that hold each bucket's optimizer state. Fewer than all shards the "
                        + "optimizer state. With train.device cuda, the default is " + ClusterSpec.CUDA_REPLICAS + ".");
        key(
                "cluster.threads_per_worker",
                new ScalarTypes.IntegerType(1, 1024),
                builtIn(1L),
                CONFIGURES_WORKERS,
                "CPU threads per worker. Results on a CPU depend on this number. With train.device cuda, the"
                        + " default is "
                        + ClusterSpec.CUDA_THREADS + ".");
        key(
                "cluster.device_model",
                new ScalarTypes.TextOrNull(),
                builtIn(null),
                RecipeKeys.kinds(kind -> kind.trains() || kind == RunKind.EVAL),
                "The workers' GPU model, or their CPU model in a job on CPUs: its full name, or words of it such as H100."
                        + " null: the model on which the job can start soonest.");
        key(
                "cluster.other_machines",
                choice(ClusterSpec.FingerprintMismatchPolicy.values(), ClusterSpec.FingerprintMismatchPolicy::key),
                builtIn("wait"),
                TRAINING,
                "What to do when no available worker reproduces the run's results bit for bit: wait, or start"
                        + " a new chapter on the available workers.");
        key(
                "cluster.audit_every",
                new ScalarTypes.AuditInterval(),
                builtIn(ClusterSpec.AUDIT_AUTO),
                TRAINING,
                "Steps between audits, in which workers check each other's gradients. auto limits their cost to 1 % of"
                        + " the time. Unless this is off, the last step is audited too.");
    }
}
