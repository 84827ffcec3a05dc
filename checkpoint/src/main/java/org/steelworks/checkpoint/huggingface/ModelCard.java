package org.steelworks.checkpoint.huggingface;

import java.util.List;
import java.util.Locale;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.DType;

/**
 * The content of an exported model's card, apart from the architecture.
 *
 * @param title the model name
 * @param origin provenance lines, such as {@code step 1000 of recipe …}
 * @param scores evaluation results, possibly empty
 * @param licence the licence inherited from the starting model, or null for a model trained from scratch
 */
public record ModelCard(String title, List<String> origin, List<Score> scores, ModelLicence licence) {
    /** An evaluation result. */
    public record Score(String task, String metric, double value) {}

    public ModelCard {
        origin = List.copyOf(origin);
        scores = List.copyOf(scores);
    }

    /** Creates the card of a model trained from scratch. */
    public ModelCard(String title, List<String> origin, List<Score> scores) {
        this(title, origin, scores, null);
    }

    ModelLicence licenceFor(ModelSpec spec) {
        return licence == null ? ModelLicence.ofNewModel(spec) : licence;
    }

    /** The text of {@code README.md}. */
    String text(ModelSpec spec, DType dtype, boolean tokenizer) {
        StringBuilder text = new StringBuilder(2048);
        text.append("---\n")
                .append(licenceFor(spec).metadata())
                .append("library_name: transformers\npipeline_tag: text-generation\n")
                .append("tags:\n- steelworks\n---\n\n# ")
                .append(title)
                .append("\n\n");
        origin.forEach(line -> text.append("- ").append(line).append('\n'));
        architecture(text, spec, dtype);
        evaluation(text);
        usage(text, spec, tokenizer);
        return text.toString();
    }

    /** The text of an adapter's {@code README.md}. */
    String adapterText(ModelSpec spec, LoraSpec lora, String base) {
        StringBuilder text = new StringBuilder(2048);
        text.append("---\n")
                .append(licenceFor(spec).metadata())
                .append("library_name: peft\npipeline_tag: text-generation\ntags:\n- lora\n- steelworks\n---\n\n# ")
                .append(title)
                .append("\n\n");
        origin.forEach(line -> text.append("- ").append(line).append('\n'));
        text.append("\n## Adapter\n\n| item | value |\n|---|---|\n");
        row(text, "base model", base);
        row(text, "rank", lora.rank());
        row(text, "alpha", lora.alpha());
        row(text, "targets", String.join(", ", lora.targets()));
        evaluation(text);
        return text.append("\n## Use\n\n```python\nfrom peft import AutoPeftModelForCausalLM\n\n")
                .append("model = AutoPeftModelForCausalLM.from_pretrained(\"PATH\")\n```\n")
                .toString();
    }

    private static void architecture(StringBuilder text, ModelSpec spec, DType dtype) {
        text.append("\n## Architecture\n\n| item | value |\n|---|---|\n");
        row(text, "model type", ModelFamilies.of(spec).modelType());
        row(text, "parameters", ParameterTable.of(spec).elements());
        row(text, "layers", spec.layers());
        row(text, "hidden size", spec.hiddenSize());
        row(text, "intermediate size", spec.feedForward().innerSize());
        row(
                text,
                "attention heads / key-value heads",
                spec.attention().heads() + " / " + spec.attention().kvHeads());
        row(
                text,
                "feed-forward",
                spec.feedForward().kind().key() + " with "
                        + spec.feedForward().mlp().key() + " experts");
        row(text, "vocabulary", spec.vocabSize());
        row(text, "context length", spec.maxPositionEmbeddings());
        row(text, "weights", HuggingFaceConfig.torchName(dtype));
    }

    private static void row(StringBuilder text, String item, Object value) {
        text.append("| ").append(item).append(" | ").append(value).append(" |\n");
    }

    private void evaluation(StringBuilder text) {
        text.append("\n## Evaluation\n\n");
        if (scores.isEmpty()) {
            text.append("No evaluation was run on these weights.\n");
            return;
        }
        text.append("| task | metric | value |\n|---|---|---|\n");
        for (Score score : scores) {
            text.append(
                    String.format(Locale.ROOT, "| %s | %s | %.4f |%n", score.task(), score.metric(), score.value()));
        }
    }

    private static void usage(StringBuilder text, ModelSpec spec, boolean tokenizer) {
        String trust = ModelFamilies.of(spec).needsModellingFile() ? ", trust_remote_code=True" : "";
        text.append("\n## Use\n\n```python\nfrom transformers import AutoModelForCausalLM")
                .append(tokenizer ? ", AutoTokenizer" : "")
                .append("\n\nmodel = AutoModelForCausalLM.from_pretrained(\"PATH\"")
                .append(trust)
                .append(")\n");
        if (tokenizer) {
            text.append("tokenizer = AutoTokenizer.from_pretrained(\"PATH\"")
                    .append(trust)
                    .append(")\n");
        }
        text.append("```\n");
    }
}
