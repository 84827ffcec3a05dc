package org.steelworks.checkpoint.huggingface;

import java.util.List;
import java.util.Locale;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.DType;

/**
 * The content of an exported model's card, apart from the architecture.
 *
 * @param title the model name
 * @param provenance provenance lines, such as {@code step 1000 of recipe …}
 * @param scores evaluation results, possibly empty
 * @param licence the licence inherited from the starting model, or null for a model trained from scratch
 */
public record ModelCard(String title, List<String> provenance, List<Score> scores, ModelLicence licence) {
    private static final String WRAPPER_LOADER = "AutoModelForImageTextToText";

    /** An evaluation result. */
    public record Score(String task, String metric, double value) {}

    public ModelCard {
        provenance = List.copyOf(provenance);
        scores = List.copyOf(scores);
    }

    /** Creates the card of a model trained from scratch. */
    public ModelCard(String title, List<String> provenance, List<Score> scores) {
        this(title, provenance, scores, null);
    }

    ModelLicence licenceFor(ModelSpec spec) {
        return licence == null ? ModelLicence.ofNewModel(spec) : licence;
    }

    /** The text of {@code README.md}. {@code tokenizer} is null if the export has none. */
    String text(ModelSpec spec, boolean wrapped, DType dtype, AutoTokenizerRule tokenizer) {
        StringBuilder text = new StringBuilder(2048);
        text.append("---\n")
                .append(licenceFor(spec).metadata())
                .append("library_name: transformers\npipeline_tag: text-generation\n")
                .append("tags:\n- steelworks\n---\n\n# ")
                .append(title)
                .append("\n\n");
        provenance.forEach(line -> text.append("- ").append(line).append('\n'));
        appendArchitecture(text, spec, dtype);
        appendEvaluation(text);
        appendUsage(text, spec, wrapped, tokenizer);
        return text.toString();
    }

    /**
     * The text of an adapter's {@code README.md}.
     *
     * @param followsQlora whether the base has merged adapters, which bitsandbytes would erase
     */
    String adapterText(ModelSpec spec, LoraSpec lora, String base, boolean wrapped, boolean followsQlora) {
        StringBuilder text = new StringBuilder(2048);
        text.append("---\n")
                .append(licenceFor(spec).metadata())
                .append("library_name: peft\npipeline_tag: text-generation\ntags:\n- lora\n- steelworks\n---\n\n# ")
                .append(title)
                .append("\n\n");
        provenance.forEach(line -> text.append("- ").append(line).append('\n'));
        text.append("\n## Adapter\n\n| item | value |\n|---|---|\n");
        appendRow(text, "base model", base);
        boolean quantized = lora.base() == LoraSpec.BaseFormat.NF4;
        if (followsQlora) {
            appendRow(
                    text,
                    "base format",
                    "the merged result of QLoRA. Do not quantize it to NF4, which would erase that training");
        } else if (quantized) {
            appendRow(text, "base format", "NF4 in blocks of 64, without double quantization (QLoRA)");
        }
        appendRow(text, "rank", lora.rank());
        appendRow(text, "alpha", lora.alpha());
        appendRow(text, "targets", String.join(", ", lora.targets()));
        appendEvaluation(text);
        if (quantized && !followsQlora) {
            String loader = wrapped ? WRAPPER_LOADER : "AutoModelForCausalLM";
            return text.append("\n## Use\n\n```python\nfrom peft import PeftModel\nfrom transformers import " + loader)
                    .append(", BitsAndBytesConfig\n\n")
                    .append("nf4 = BitsAndBytesConfig(load_in_4bit=True, bnb_4bit_quant_type=\"nf4\")\n")
                    .append("base = " + loader + ".from_pretrained(\"BASE\", quantization_config=nf4)\n")
                    .append("model = PeftModel.from_pretrained(base, \"PATH\")\n```\n")
                    .toString();
        }
        if (wrapped) {
            return text.append("\n## Use\n\n```python\nfrom peft import PeftModel\nfrom transformers import "
                            + WRAPPER_LOADER)
                    .append("\n\nbase = " + WRAPPER_LOADER + ".from_pretrained(\"BASE\")\n")
                    .append("model = PeftModel.from_pretrained(base, \"PATH\")\n```\n")
                    .toString();
        }
        return text.append("\n## Use\n\n```python\nfrom peft import AutoPeftModelForCausalLM\n\n")
                .append("model = AutoPeftModelForCausalLM.from_pretrained(\"PATH\")\n```\n")
                .toString();
    }

    private static void appendArchitecture(StringBuilder text, ModelSpec spec, DType dtype) {
        text.append("\n## Architecture\n\n| item | value |\n|---|---|\n");
        appendRow(text, "model type", ModelFamilies.of(spec).modelType());
        appendRow(text, "parameters", ParameterTable.of(spec).elements());
        appendRow(text, "layers", spec.layers());
        appendRow(text, "hidden size", spec.hiddenSize());
        appendRow(text, "intermediate size", spec.feedForward().innerSize());
        appendRow(
                text,
                "attention heads / key-value heads",
                spec.attention().heads() + " / " + spec.attention().kvHeads());
        appendRow(
                text,
                "feed-forward",
                spec.feedForward().isSwiGlu()
                        ? (spec.blocks().has(BlockSpec.Option.GELU) ? "dense GeGLU" : "dense SwiGLU")
                        : spec.feedForward().kind().key() + " with "
                                + spec.feedForward().mlp().key() + " experts");
        appendRow(text, "vocabulary", spec.vocabSize());
        appendRow(text, "context length", spec.maxPositionEmbeddings());
        appendRow(text, "weights", HuggingFaceConfig.torchDtypeName(dtype));
    }

    private static void appendRow(StringBuilder text, String item, Object value) {
        text.append("| ").append(item).append(" | ").append(value).append(" |\n");
    }

    private void appendEvaluation(StringBuilder text) {
        text.append("\n## Evaluation\n\n");
        if (scores.isEmpty()) {
            text.append("This card includes no evaluation results.\n");
            return;
        }
        text.append("| task | metric | value |\n|---|---|---|\n");
        for (Score score : scores) {
            text.append(
                    String.format(Locale.ROOT, "| %s | %s | %.4f |%n", score.task(), score.metric(), score.value()));
        }
    }

    private static void appendUsage(StringBuilder text, ModelSpec spec, boolean wrapped, AutoTokenizerRule tokenizer) {
        String loader = wrapped ? WRAPPER_LOADER : "AutoModelForCausalLM";
        String trust = ModelFamilies.of(spec).needsModellingFile() ? ", trust_remote_code=True" : "";
        text.append("\n## Use\n\n```python\nfrom transformers import " + loader)
                .append(tokenizer == null ? "" : ", " + tokenizer.loader(spec, wrapped))
                .append("\n\nmodel = " + loader + ".from_pretrained(\"PATH\"")
                .append(trust)
                .append(")\n");
        if (tokenizer != null) {
            text.append("tokenizer = ")
                    .append(tokenizer.loader(spec, wrapped))
                    .append(".from_pretrained(\"PATH\"")
                    .append(trust)
                    .append(")\n");
        }
        text.append("```\n");
        if (tokenizer != null) {
            tokenizer
                    .caveat(spec, wrapped)
                    .ifPresent(caveat -> text.append("\nNote: ").append(caveat).append(".\n"));
        }
        if (!trust.isEmpty()) {
            text.append(
                    "\nvLLM and SGLang cannot load this architecture. Serve it with `steel serve` or transformers.\n");
        }
    }
}
