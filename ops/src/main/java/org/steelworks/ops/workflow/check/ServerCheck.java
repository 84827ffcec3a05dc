package org.steelworks.ops.workflow.check;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.Consumer;
import org.steelworks.checkpoint.huggingface.WeightsId;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelChoice;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.source.CustomExamples;
import org.steelworks.text.chat.template.JinjaTemplate;

/**
 * Compares a server with this process's own computation of a model.
 *
 * @param rows the user's examples, which may be empty
 * @param bits the server's bits for each weight, if the user has given them
 */
public record ServerCheck(
        ModelChoice choice,
        ModelDevice device,
        ModelServer server,
        List<CustomExamples.Question> rows,
        OptionalDouble bits) {
    /** As in {@code steel eval}, an answer may have twice the tokens of its reference and this margin. */
    private static final int MARGIN_TOKENS = 32;

    /** @param progress receives a line before each request, and the model's notes */
    public CheckReport run(Consumer<String> progress, Consumer<String> notes) throws IOException {
        List<Observation> observations = new ArrayList<>();
        boolean usesCpuDecoder;
        String name;
        Optional<WeightsId> ownId;
        double ownPenalty;
        double embeddingShare;
        int skippedRows = 0;
        try (LanguageModel model = LanguageModel.load(choice, device)) {
            model.notes().forEach(notes);
            name = model.name();
            ownId = model.weightsId();
            ownPenalty = model.conventions().exportedSampling().repetitionPenalty();
            embeddingShare = embeddingShare(model.spec());
            usesCpuDecoder = model.size().usesCpuDecoder();
            Observer observer = new Observer(model, server);
            List<Probe> probes = probes(model);
            for (int i = 0; i < probes.size(); i++) {
                progress.accept("checking request " + (i + 1) + " of " + probes.size());
                Probe probe = probes.get(i);
                Optional<Observation> seen = observer.observe(probe);
                if (seen.isPresent()) {
                    observations.add(seen.get());
                } else if (probe.row().isPresent()) {
                    skippedRows++;
                } else {
                    notes.accept("warning: the request \"" + probe.name()
                            + "\" does not fit the model's context or chat template, and is left out");
                }
            }
        }
        if (observations.isEmpty()) {
            throw new IOException("the context of " + name + " is too short for the requests of a check");
        }
        if (skippedRows > 0) {
            notes.accept("warning: " + skippedRows
                    + " rows do not fit the model's context or chat template, and are left out");
        }
        List<Trace> traces = observations.stream().map(Observation::trace).toList();
        ServedWeights weights = server.weights();
        Rounding rounding = Rounding.NONE;
        if (traces.stream().mapToDouble(Trace::regret).sum() > Rounding.NEGLIGIBLE) {
            progress.accept("measuring what rounding does to the model");
            int simulated = Rounding.simulatedBits(bits.isPresent() ? bits : weights.layerBits(embeddingShare));
            // In fp32, the rounded weights would take twice the memory of a model in bf16.
            try (LanguageModel rounded =
                    LanguageModel.loadRounded(choice, usesCpuDecoder ? device.quantized() : device, simulated)) {
                rounding = Rounding.measure(rounded, traces);
            }
        }
        OptionalDouble knownBits = bits.isPresent() ? bits : weights.bits();
        Optional<Boolean> hasSameId = weights.id().flatMap(served -> ownId.map(served::matches));
        VerdictRule.Server facts = new VerdictRule.Server(knownBits, server.isOllama(), hasSameId);
        return new CheckReport(
                name,
                server,
                facts,
                observations,
                new VerdictRule(observations, rounding, facts, ownPenalty).findings());
    }

    /** The embeddings and the head are the only matrices with a row for each token. */
    private static double embeddingShare(ModelSpec spec) {
        ParameterTable table = ParameterTable.of(spec);
        return table.parameters().stream()
                        .filter(parameter -> parameter.shape().extent(0) == spec.vocabSize())
                        .mapToDouble(Parameter::length)
                        .sum()
                / table.elements();
    }

    private List<Probe> probes(LanguageModel model) throws IOException {
        List<Probe> probes = new ArrayList<>();
        // A server invents a template for a model that has none.
        if (model.conventions().template().isPresent()) {
            // Steelworks can also present tools with a template that lacks them, but other servers do not.
            boolean hasTools = model.conventions()
                            .exportedTemplate(model.tokenizer())
                            .filter(template ->
                                    JinjaTemplate.of(template.text()).references("tools"))
                            .isPresent()
                    && !model.chat().toolCallFormats().isEmpty();
            probes.addAll(Probe.chats(hasTools, model.spec().attention().window()));
        }
        probes.addAll(Probe.texts());
        for (CustomExamples.Question row : rows) {
            int reference = model.tokenizer().encodeLiterally(row.target()).length;
            probes.add(new Probe(
                    InputReport.escapeControlCharacters(row.location()),
                    Optional.of(model.chat().request(row.conversation())),
                    "",
                    2 * reference + MARGIN_TOKENS,
                    Optional.of(row)));
        }
        return probes;
    }
}
