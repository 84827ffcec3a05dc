package org.steelworks.ops.cli.model;

import picocli.CommandLine.Option;

/** The option that constrains decoding to a model's classes. */
final class ClassesOption {
    @Option(names = "--classes", description = "Answer only with the classes that the model was fine-tuned on.")
    private boolean enabled;

    boolean isEnabled() {
        return enabled;
    }
}
