package org.steelworks.ops.run.finetune;

import java.io.IOException;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.RowsRequest;
import org.steelworks.ops.run.files.StartingModel;

/** Which rows a fine-tuning run is made of. Looks at the model's folder. */
public final class TuningExamples {
    private TuningExamples() {}

    /** What a recipe asks for, with the tokenizer that it names or that lies with its model. */
    public static RowsRequest request(RunSpec.Training spec) throws IOException {
        return request(spec, StartingModel.of(spec.model()));
    }

    static RowsRequest request(RunSpec.Training spec, StartingModel start) {
        return new RowsRequest(
                spec.examples(),
                spec.objective(),
                spec.data().sequenceLength(),
                start.tokenizer(),
                start.template().orElse(null),
                RewardKeys.of(spec.objective()));
    }
}
