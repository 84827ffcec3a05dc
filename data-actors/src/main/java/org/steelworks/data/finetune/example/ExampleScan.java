package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.row.Example;

/** Reads the usable examples of a recipe without a tokenizer. It skips invalid rows, which encoding reports. */
public final class ExampleScan {
    /** Thrown to stop reading in the middle of a file. */
    private static final class Stopped extends IOException {
        private static final long serialVersionUID = 1;
    }

    private ExampleScan() {}

    /** Passes each SFT training example to the consumer, split before its last answer. */
    public static void trainingQuestions(ExamplesSpec spec, Consumer<ExampleSplit.Question> consumer)
            throws IOException {
        trainingExamples(spec, example -> {
            consumer.accept(ExampleSplit.Question.of(example));
            return true;
        });
    }

    /** Visits the SFT training examples until the visitor returns false. Returns whether it visited all. */
    static boolean trainingExamples(ExamplesSpec spec, Predicate<Example> visitor) throws IOException {
        return scan(
                spec,
                RunKind.SFT,
                ExampleFiles.train(spec),
                example -> QuestionHash.isHeldOut(
                                ExampleEncoder.questionHash(example.conversation()), spec.validationShare())
                        || visitor.test(example));
    }

    /** Reads the preference pairs in the validation files, skipping those that define tools. */
    public static List<Example.Pair> heldOutPairs(ExamplesSpec spec) throws IOException {
        List<Example.Pair> pairs = new ArrayList<>();
        scan(spec, RunKind.DPO, ExampleFiles.validation(spec), example -> {
            if (example.conversation().tools() == null) {
                pairs.add((Example.Pair) example);
            }
            return true;
        });
        return pairs;
    }

    private static boolean scan(ExamplesSpec spec, RunKind kind, List<ExampleFiles> sources, Predicate<Example> visitor)
            throws IOException {
        RowReader reader = new RowReader(spec, kind, AnswerKeyRule.NONE);
        try {
            for (ExampleFiles source : sources) {
                for (Path path : source.paths()) {
                    ExampleFiles.open(spec, path).forEach(line -> {
                        Optional<Example> example = ExampleSplit.example(reader, line);
                        if (example.isPresent() && !example.get().undesirable() && !visitor.test(example.get())) {
                            throw new Stopped();
                        }
                    });
                }
            }
            return true;
        } catch (Stopped e) {
            return false;
        }
    }
}
