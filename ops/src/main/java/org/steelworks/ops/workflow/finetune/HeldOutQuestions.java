package org.steelworks.ops.workflow.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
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

/** The held-out questions of a fine-tuning, and the answers of the starting model and the teacher. */
record HeldOutQuestions(OutputFolder folder, RunSpec.Training run) {
    /** The JVM returns unused heap to the system in this many full collections. */
    private static final int COLLECTIONS_TO_SHRINK_HEAP = 4;

    List<ExampleSplit.Question> read() throws IOException {
        return run.kind() == RunKind.PRETRAIN
                ? DocumentSplit.completionPrompts(folder.split())
                : ExampleSplit.questions(run.examples(), run.kind());
    }

    /** Returns the starting model's answers. They are generated once and cached in the output folder. */
    HeldOutAnswers initialAnswers(FinetuneConsole console, ModelDevice device, double budgetSeconds)
            throws IOException {
        if (Files.exists(folder.initialAnswersFile())) {
            return JSON.readValue(folder.initialAnswersFile().toFile(), HeldOutAnswers.class);
        }
        Path model = console.localStep(Path.of(run.model().init()));
        double seconds = FinetuneRule.EVAL_TIME_FRACTION * budgetSeconds * TeacherRule.measuringTimeFactor(run);
        HeldOutAnswers before =
                ChildTasks.beforeWorkers(device.isGpu()).run(new Answer(this, model, device, seconds, null));
        OutputFolder.publish(folder.initialAnswersFile(), JSON.writeValueAsString(before));
        return before;
    }

    /**
     * Returns the teacher's answers to the questions that the starting model has answered. They are cached likewise.
     * Empty if the run has no teacher, or if this machine has no room for it.
     */
    Optional<HeldOutAnswers> teacherAnswers(FinetuneConsole console, ModelDevice device, HeldOutAnswers student)
            throws IOException {
        Path file = folder.teacherAnswersFile();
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
        OutputFolder.publish(file, JSON.writeValueAsString(answers));
        // The CPU decoder's weights are on the heap, and the workers need that memory.
        IntStream.range(0, COLLECTIONS_TO_SHRINK_HEAP).forEach(collection -> System.gc());
        return Optional.of(answers);
    }

    /** Whether the models before and after the run answer in 4 bits, because they may not fit otherwise. */
    static boolean keepsFourBits(RunSpec.Training run, ModelDevice device) {
        ModelSpec model = run.model().spec();
        return model.hasNf4Base() && (device.isGpu() || !fitsCpu(model));
    }

    /** Whether this machine's CPU can try a model beside other work. */
    static boolean fitsCpu(ModelSpec model) {
        return Float.BYTES * TeacherRule.parameters(model)
                <= MachineFacts.read().memoryBytes() / 2;
    }

    /** @param student the answers that a teacher repeats, or null for the starting model */
    private record Answer(
            HeldOutQuestions questions, Path model, ModelDevice device, double seconds, HeldOutAnswers student)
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
}
