package org.steelworks.ops.cli.model;

import java.nio.file.Path;
import org.steelworks.ops.cli.console.HubArguments;
import picocli.CommandLine.Option;

/** The option {@code --base}. */
final class BaseOption {
    @Option(
            names = HubArguments.BASE_OPTION,
            paramLabel = "DIR",
            converter = HubArguments.Model.class,
            description = "Base model of a LoRA adapter: a model folder or Hugging Face Hub name (default: the base"
                    + " that the adapter names).")
    private Path base;

    /** Null if the option is not given. */
    Path folder() {
        return base;
    }
}
