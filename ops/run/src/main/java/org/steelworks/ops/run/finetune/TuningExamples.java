package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.util.List;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.AnswerClasses;
import org.steelworks.data.finetune.example.RowsRequest;
import org.steelworks.ops.run.recipe.StartingModel;

/** Builds the tokenization request for a fine-tuning run's examples. Reads the model folder. */
public final class TuningExamples {
    private static final int UNLIMITED = 1 << 28;

    private TuningExamples() {}

    /** Builds the request with the recipe's tokenizer, or else the one stored with its model. */
    public static RowsRequest request(RunSpec.Training spec) throws IOException {
        return request(spec, StartingModel.of(spec.model()));
    }

    /** Returns the classes that an SFT run learns, or an empty list for free text and for other kinds of run. */
    public static List<String> classes(RunSpec.Training spec) throws IOException {
        return spec.kind().imitatesAnswers() ? AnswerClasses.of(spec.examples()) : List.of();
    }

    static RowsRequest request(RunSpec.Training spec, StartingModel start) {
        return new RowsRequest(
                spec.examples(),
                spec.objective(),
                spec.data().sequenceLength(),
                start.tokenizer(),
                start.template().orElse(null),
                ReferenceAnswerCheck.of(spec.objective()),
                spec.model().spec().vocabSize());
    }

    /** Returns the request that encodes examples as a run does, but at any length. */
    public static RowsRequest unlimited(RunSpec.Training run, ExamplesSpec examples) throws IOException {
        RowsRequest limited = request(run);
        return new RowsRequest(
                examples,
                unlimited(limited.objective()),
                UNLIMITED,
                limited.tokenizer(),
                limited.modelTemplate(),
                limited.referenceAnswerRule(),
                limited.vocabSize());
    }

    private static ObjectiveSpec unlimited(ObjectiveSpec objective) {
        return objective.mapGrpo(grpo -> new ObjectiveSpec.Grpo(
                grpo.completions(),
                UNLIMITED,
                1,
                1,
                1,
                0,
                0,
                0,
                false,
                grpo.mean(),
                grpo.reward(),
                grpo.command(),
                false,
                false));
    }
}
