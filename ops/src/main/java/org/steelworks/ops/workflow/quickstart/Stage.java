package org.steelworks.ops.workflow.quickstart;

/** The stages of a quickstart, in order. */
enum Stage {
    CORPUS("Corpus"),
    PREPARE("Clean"),
    TOKENIZER("Tokens"),
    PACK("Pack"),
    CHOOSE("Choose"),
    SAMPLE_BEFORE("Before"),
    TRAIN("Train"),
    EXPORT("Export"),
    EVALUATE("Eval"),
    SAMPLE("Sample"),
    ASK("Ask");

    private final String title;

    Stage(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }

    String key() {
        return name().toLowerCase(java.util.Locale.ROOT);
    }
}
