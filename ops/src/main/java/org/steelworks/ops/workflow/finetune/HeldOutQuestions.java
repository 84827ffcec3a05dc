package org.steelworks.ops.workflow.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskProgress;

/** The held-out questions of a fine-tuning, and the starting model's answers to them. */
record HeldOutQuestions(OutputFolder folder, RunSpec.Training run) {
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
        HeldOutAnswers before = ChildTasks.beforeWorkers(device.isGpu())
                .run(new Answer(this, model, device, FinetuneRule.EVAL_TIME_FRACTION * budgetSeconds));
        OutputFolder.publish(folder.initialAnswersFile(), JSON.writeValueAsString(before));
        return before;
    }

    private record Answer(HeldOutQuestions questions, Path model, ModelDevice device, double seconds)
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
                return HeldOutAnswers.generateBeforeTraining(model, questions.run(), device, questions.read(), seconds);
            } catch (InterruptedException e) {
                throw ChildTasks.interrupted(this);
            }
        }
    }
}
