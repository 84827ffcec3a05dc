package org.steelworks.ops.run.report;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.io.Disk;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.platform.machine.MachineFacts;
import org.steelworks.text.chat.ChatMessage;

/**
 * The held-out questions of a fine-tuning, and the answers of the starting model and the teacher.
 *
 * @param split the folder that has the held-out documents, and caches the answers
 */
public record HeldOutQuestions(Path split, RunSpec.Training run) {
    /** The fraction of the time budget for the answers of each of the two models. */
    public static final double TIME_FRACTION = 0.03;

    private static final int MAX_PROMPT_CHARS = 80;
    private static final int PASSAGE_CHARS = 1_000;

    /** The JVM returns unused heap to the system in this many full collections. */
    private static final int COLLECTIONS_TO_SHRINK_HEAP = 4;

    List<ExampleSplit.Question> read() throws IOException {
        return run.kind() == RunKind.PRETRAIN
                ? completionPrompts(split)
                : ExampleSplit.questions(run.examples(), run.kind());
    }

    /** Returns the starting model's answers. They are generated once and cached. */
    public HeldOutAnswers initialAnswers(TrialConsole console, ModelDevice device, double budgetSeconds)
            throws IOException {
        Path file = split.resolve("before.json");
        if (Files.exists(file)) {
            return JSON.readValue(file.toFile(), HeldOutAnswers.class);
        }
        Path model = console.localStep(Path.of(run.model().init()));
        double seconds = TIME_FRACTION * budgetSeconds * ModelSizes.measuringTimeFactor(run);
        HeldOutAnswers before =
                ChildTasks.beforeWorkers(device.isGpu()).run(new Answer(this, model, device, seconds, null));
        Disk.replace(file, JSON.writeValueAsString(before));
        return before;
    }

    /**
     * Returns the teacher's answers to the questions that the starting model has answered. They are cached likewise.
     * Empty if the run has no teacher, or if this machine has no room for it.
     */
    public Optional<HeldOutAnswers> teacherAnswers(TrialConsole console, ModelDevice device, HeldOutAnswers student)
            throws IOException {
        Path file = split.resolve("teacher.json");
        if (Files.exists(file)) {
            return Optional.of(JSON.readValue(file.toFile(), HeldOutAnswers.class));
        }
        Optional<DistillSpec> distill = run.train().distill().filter(spec -> device.isGpu() || fitsCpu(spec.teacher()));
        if (distill.isEmpty()) {
            return Optional.empty();
        }
        Path model = console.localStep(Path.of(distill.get().source()));
        HeldOutAnswers answers =
                ChildTasks.beforeWorkers(device.isGpu()).run(new Answer(this, model, device, 0, student));
        Disk.replace(file, JSON.writeValueAsString(answers));
        // The CPU decoder's weights are on the heap, and the workers need that memory.
        IntStream.range(0, COLLECTIONS_TO_SHRINK_HEAP).forEach(collection -> System.gc());
        return Optional.of(answers);
    }

    /** Whether the models before and after the run answer in 4 bits, because they may not fit otherwise. */
    public static boolean keepsFourBits(RunSpec.Training run, ModelDevice device) {
        ModelSpec model = run.model().spec();
        return model.hasNf4Base() && (device.isGpu() || !fitsCpu(model));
    }

    /** Whether this machine's CPU can try a model beside other work. */
    public static boolean fitsCpu(ModelSpec model) {
        return Float.BYTES * ModelSizes.parameters(model) <= MachineFacts.read().memoryBytes() / 2;
    }

    /** @param student the answers that a teacher repeats, or null for the starting model */
    private record Answer(
            HeldOutQuestions questions,
            Path model,
            ModelDevice device,
            double seconds,
            @Nullable HeldOutAnswers student)
            implements ChildTask<HeldOutAnswers> {
        @Override
        public Kind kind() {
            return Kind.JOB;
        }

        @Override
        public String activity() {
            return "answering the held-out questions with " + model;
        }

        @Override
        public HeldOutAnswers run(TaskProgress progress) throws IOException {
            try {
                return student == null
                        ? HeldOutAnswers.generateBeforeTraining(
                                model, questions.run(), device, questions.read(), seconds)
                        : student.generateWithTeacher(model, questions.run(), device, questions.read());
            } catch (InterruptedException e) {
                throw ChildTasks.interrupted(this);
            }
        }
    }

    /**
     * Splits the first passage of each held-out document into a prompt (its first characters) and a reference
     * continuation. If there are too few documents to show, their next passages follow.
     */
    public static List<ExampleSplit.Question> completionPrompts(Path folder) throws IOException {
        List<ExampleSplit.Question> completionPrompts = new ArrayList<>();
        Queue<String> texts = new ArrayDeque<>();
        for (String line : Files.readAllLines(folder.resolve(ExampleSplit.HELD_OUT))) {
            texts.add(JSON.readTree(line).path("text").asText());
        }
        while (!texts.isEmpty()) {
            String text = texts.remove().strip();
            if (text.codePointCount(0, text.length()) > PASSAGE_CHARS) {
                int limit = text.offsetByCodePoints(0, PASSAGE_CHARS);
                int lineEnd = text.lastIndexOf('\n', limit);
                int end = lineEnd > limit / 2 ? lineEnd : limit;
                if (completionPrompts.size() + 1 + texts.size() < HeldOutAnswers.DISPLAY_COUNT) {
                    texts.add(text.substring(end));
                }
                text = text.substring(0, end);
            }
            int splitIndex =
                    text.offsetByCodePoints(0, Math.min(MAX_PROMPT_CHARS, text.codePointCount(0, text.length()) / 2));
            int space = text.lastIndexOf(' ', splitIndex);
            splitIndex = space > splitIndex / 2 ? space : splitIndex;
            if (splitIndex > 0) {
                completionPrompts.add(new ExampleSplit.Question(
                        List.of(new ChatMessage("user", text.substring(0, splitIndex))), text.substring(splitIndex)));
            }
        }
        return completionPrompts;
    }
}
