package org.steelworks.core.spec;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.digest.Sha256;

/**
 * Computes a recipe's digest from its kind, model content, data content, training settings except {@code steps}, and
 * preprocessing operators. Paths, {@code cluster} and {@code checkpoint} are excluded, so a run can resume with other
 * workers, machines and folders. For the same reason, it covers only the initial {@link ChangeableValues}.
 *
 * <p>The digest is the SHA-256 of UTF-8 {@link CanonicalJson}, with each floating-point number written as the exact
 * decimal of its binary value.
 */
public final class SpecDigest {
    private static final JsonNodeFactory JSON = JsonNodeFactory.withExactBigDecimals(true);

    /**
     * The values in the digest that a resume may change. Stored digests include them, so a run's digest keeps the
     * values that the run began with. Runs store this record as JSON.
     *
     * @param rewardCommand the command of the reward program, whose files may be renamed; empty without one
     */
    public record ChangeableValues(
            long validateEvery, int validateBatches, int recomputeLayers, List<String> rewardCommand) {
        public ChangeableValues {
            rewardCommand =
                    rewardCommand.stream().map(SpecDigest::withoutFolder).toList();
        }

        public static ChangeableValues of(RunSpec.Training run) {
            TrainSpec train = run.train();
            return new ChangeableValues(
                    train.validateEvery(),
                    train.validateBatches(),
                    train.recomputeLayers(),
                    run.traits().rewardCommand());
        }
    }

    private SpecDigest() {}

    /**
     * Computes a run's digest.
     *
     * @param digestByPath the content digest of every path that the run reads ({@code model.init}, shard sets,
     *     preprocessing inputs and operator files), keyed by the path as written in {@code spec}
     * @return 64 hexadecimal digits
     * @throws IllegalArgumentException if a path has no content digest
     */
    public static String of(RunSpec spec, Map<String, String> digestByPath) {
        return Sha256.of(canonicalJson(spec, digestByPath));
    }

    /** Computes the digest of a run that began with other {@link ChangeableValues}. */
    public static String of(RunSpec.Training run, ChangeableValues initial, Map<String, String> digestByPath) {
        return Sha256.of(canonicalJson(run, initial, digestByPath));
    }

    /** Returns the text that {@link #of} hashes. */
    public static String canonicalJson(RunSpec spec, Map<String, String> digestByPath) {
        ObjectNode root = JSON.objectNode().put("kind", spec.kind().key());
        return switch (spec.kind()) {
            case PRETRAIN, SFT, DPO, GRPO -> {
                RunSpec.Training run = (RunSpec.Training) spec;
                yield canonicalJson(run, ChangeableValues.of(run), digestByPath);
            }
            case PREPARE ->
                CanonicalJson.write(root.set("prepare", prepare(((RunSpec.Prepare) spec).settings(), digestByPath)));
            case EVAL, PIPELINE, VERIFY -> CanonicalJson.write(root);
        };
    }

    private static String canonicalJson(
            RunSpec.Training run, ChangeableValues initial, Map<String, String> digestByPath) {
        ObjectNode root = JSON.objectNode().put("kind", run.kind().key());
        root.set("model", model(run.model(), digestByPath));
        root.set("data", data(run.data(), digestByPath));
        root.set("train", train(run.train(), initial));
        run.train().distill().ifPresent(distill -> root.set("distill", distill(run, distill, digestByPath)));
        if (run.kind().isFineTuning()) {
            root.set("objective", objective(run.objective(), initial));
        }
        return CanonicalJson.write(root);
    }

    private static ObjectNode model(ModelSource source, Map<String, String> digestByPath) {
        ModelSpec m = source.spec();
        ObjectNode out = JSON.objectNode();
        out.put("vocab_size", m.vocabSize());
        out.put("hidden_size", m.hiddenSize());
        out.put("intermediate_size", m.feedForward().intermediateSize());
        out.put("mlp_div_ratio", m.feedForward().divRatio());
        out.put("num_hidden_layers", m.layers());
        out.put("num_attention_heads", m.attention().heads());
        out.put("num_key_value_heads", m.attention().kvHeads());
        out.put("max_position_embeddings", m.maxPositionEmbeddings());
        out.put("initializer_range", exactDecimal(m.initializerRange()));
        out.put("rms_norm_eps", exactDecimal(m.rmsNormEps()));
        out.put("rope_theta", exactDecimal(m.rope().theta()));
        out.put("tie_word_embeddings", m.tied());
        out.put("FFN_type", m.feedForward().kind().key());
        out.put("mlp_type", m.feedForward().mlp().key());
        out.put("n_experts", m.feedForward().experts());
        out.put("slots_per_expert", m.feedForward().slotsPerExpert());
        out.put("bos_token_id", m.bosId());
        out.put("eos_token_id", m.eosId());
        addDifferencesFromQwen2(m, out);
        if (!m.blocks().equals(BlockSpec.STANDARD)) {
            addBlocks(m.blocks(), out.putObject("blocks"));
        }
        if (m.hasLora()) {
            ObjectNode lora = out.putObject("lora").put("rank", m.lora().rank());
            lora.put("alpha", exactDecimal(m.lora().alpha()));
            m.lora().targets().forEach(lora.putArray("targets")::add);
            if (m.hasNf4Base()) {
                lora.put("base", m.lora().base().key());
            }
        }
        if (source.init() != null) {
            out.put("init", contentDigest("model.init", source.init(), digestByPath));
        }
        return out;
    }

    /** These keys are absent for Qwen2 and Steel-LLM's variants, so that their stored runs keep their digest. */
    private static void addDifferencesFromQwen2(ModelSpec m, ObjectNode out) {
        AttentionSpec attention = m.attention();
        if (!m.family().equals(ModelSpec.QWEN2)) {
            out.put("model_type", m.family());
        }
        if (m.hasCustomHeadDim()) {
            out.put("head_dim", attention.headSize());
        }
        if (attention.bias() != AttentionSpec.Bias.QKV) {
            out.put("attention_bias", attention.bias().key());
        }
        if (attention.qkNorm()) {
            out.put("qk_norm", true);
        }
        if (attention.window() != 0) {
            out.put("sliding_window", attention.window());
        }
        if (m.feedForward().bias()) {
            out.put("mlp_bias", true);
        }
        addRopeScaling(m.rope(), out);
    }

    private static void addRopeScaling(RopeSpec rope, ObjectNode out) {
        rope.scalingConfig().forEach((key, value) -> {
            if (value instanceof Number number) {
                out.put("rope_scaling." + key, exactDecimal(number.doubleValue()));
            } else if (value instanceof List<?> factors) {
                ArrayNode array = out.putArray("rope_scaling." + key);
                factors.forEach(factor -> array.add(exactDecimal((Double) factor)));
            } else {
                out.put("rope_scaling." + key, value.toString());
            }
        });
        if (rope.rotaryFraction() != 1) {
            out.put("partial_rotary_factor", exactDecimal(rope.rotaryFraction()));
        }
    }

    private static void addBlocks(BlockSpec b, ObjectNode out) {
        b.layerTypes().stream().map(Keyed::key).forEach(out.putArray("layer_types")::add);
        b.layersWithoutRope().forEach(out.putArray("layers_without_rope")::add);
        b.options().stream().map(Keyed::key).forEach(out.putArray("options")::add);
        ObjectNode names = out.putObject("names");
        b.names().forEach((role, name) -> names.put(role.key(), name));
        out.put("embedding_multiplier", exactDecimal(b.multipliers().embedding()));
        out.put("residual_multiplier", exactDecimal(b.multipliers().residual()));
        out.put("attention_multiplier", exactDecimal(b.multipliers().attention()));
        out.put("logit_divisor", exactDecimal(b.multipliers().logitDivisor()));
        out.put("conv_taps", b.convTaps());
        out.put("padding_row", b.paddingRow());
        if (b.slidingRope() != null) {
            addRopeScaling(
                    b.slidingRope(),
                    out.putObject("sliding_rope")
                            .put("rope_theta", exactDecimal(b.slidingRope().theta())));
        }
        if (b.queryScale() != null) {
            out.putArray("query_scale")
                    .add(exactDecimal(b.queryScale().beta()))
                    .add(b.queryScale().period());
        }
        BlockSpec.DeltaRule rule = b.deltaRule();
        if (rule != null) {
            out.putArray("delta_rule")
                    .add(rule.keyHeads())
                    .add(rule.valueHeads())
                    .add(rule.keySize())
                    .add(rule.valueSize());
        }
        if (b.fullHeadSize() != 0) {
            out.put("full_head_size", b.fullHeadSize());
        }
        if (b.sharedKeys() != null) {
            out.putArray("shared_keys")
                    .add(b.sharedKeys().layers())
                    .add(b.sharedKeys().widensMlp());
        }
        if (b.layerInputs() != null) {
            out.putArray("layer_inputs")
                    .add(b.layerInputs().size())
                    .add(b.layerInputs().spareRows());
        }
        if (b.logitCap() != 0) {
            out.put("logit_cap", exactDecimal(b.logitCap()));
        }
    }

    private static ObjectNode data(DataSpec data, Map<String, String> digestByPath) {
        ObjectNode out = JSON.objectNode();
        out.set("train", shards("data.train", data.train(), digestByPath));
        out.set("validation", shards("data.validation", data.validation(), digestByPath));
        out.put("sequence_length", data.sequenceLength());
        out.put("order", data.order().key());
        return out;
    }

    private static ArrayNode shards(String key, List<DataSpec.ShardSource> sources, Map<String, String> digestByPath) {
        ArrayNode out = JSON.arrayNode();
        for (DataSpec.ShardSource source : sources) {
            ObjectNode shard = JSON.objectNode();
            shard.put("content", contentDigest(key, source.path(), digestByPath));
            shard.put("weight", exactDecimal(source.weight()));
            out.add(shard);
        }
        return out;
    }

    private static ObjectNode train(TrainSpec t, ChangeableValues initial) {
        ObjectNode out = JSON.objectNode();
        out.put("global_batch", t.globalBatch());
        out.put("micro_batch", t.microBatch());
        out.put("accumulate", t.accumulate());
        out.set("optimizer", optimizer(t.optimizer()));
        out.set("schedule", schedule(t.schedule()));
        out.put("precision", t.precision().key());
        out.put("seed", t.seed());
        out.put("ignore_index", t.ignoreIndex());
        out.set("loss", loss(t.loss()));
        out.put("non_finite", t.nonFinite().key());
        out.put("validate_every", initial.validateEvery());
        out.put("validate_batches", initial.validateBatches());
        out.put("recompute_layers", initial.recomputeLayers());
        // Defaults are omitted, so that stored runs without these keys keep their digest.
        if (t.device() != TrainSpec.Device.CPU) {
            out.put("device", t.device().key());
        }
        if (t.reduceDtype() != TrainSpec.ReduceDtype.FP32) {
            out.put("reduce_dtype", t.reduceDtype().key());
        }
        if (!t.skipSamples().isEmpty()) {
            t.skipSamples().forEach(out.putArray("skip_samples")::add);
        }
        return out;
    }

    private static ObjectNode optimizer(TrainSpec.Optimizer o) {
        ObjectNode out = JSON.objectNode();
        out.put("name", o.name().key());
        out.put("lr", exactDecimal(o.lr()));
        out.putArray("betas").add(exactDecimal(o.beta1())).add(exactDecimal(o.beta2()));
        out.put("eps", exactDecimal(o.eps()));
        out.put("weight_decay", exactDecimal(o.weightDecay()));
        o.noDecay().forEach(out.putArray("no_decay")::add);
        out.put("grad_clip", exactDecimal(o.gradClip()));
        out.setAll(
                switch (o.name()) {
                    case ADAMW -> JSON.objectNode();
                    case MUON -> muon(o.muon());
                });
        for (ParameterGroup group : o.groups()) {
            ObjectNode entry = out.withArray("/groups").addObject().put("lr_scale", exactDecimal(group.lrScale()));
            group.patterns().forEach(entry.putArray("match")::add);
        }
        return out;
    }

    private static ObjectNode schedule(TrainSpec.Schedule s) {
        ObjectNode out = JSON.objectNode();
        out.put("name", s.name().key());
        out.put("warmup_steps", s.warmupSteps());
        out.put("min_lr", exactDecimal(s.minLr()));
        out.put("micro_steps", s.microSteps());
        if (s.decayFraction() != TrainSpec.Schedule.DEFAULT_DECAY_FRACTION) {
            out.put("decay_fraction", exactDecimal(s.decayFraction()));
        }
        return out;
    }

    private static ObjectNode loss(TrainSpec.Loss l) {
        ObjectNode out = JSON.objectNode();
        out.put("normalize", l.normalize().key());
        out.put("z_loss", exactDecimal(l.zLoss()));
        out.put("label_smoothing", exactDecimal(l.labelSmoothing()));
        out.put("logit_scale", exactDecimal(l.logitScale()));
        return out;
    }

    /** The teacher's content digest covers its architecture. */
    private static ObjectNode distill(RunSpec.Training run, DistillSpec d, Map<String, String> digestByPath) {
        ObjectNode out = JSON.objectNode();
        out.put("teacher", contentDigest("distill.teacher", d.source(), digestByPath));
        out.put("weight", exactDecimal(d.weight()));
        out.put("beta", exactDecimal(d.beta()));
        out.put("temperature", exactDecimal(d.temperature()));
        out.put("on_policy", exactDecimal(d.onPolicy()));
        if (d.samplesAnswers()) {
            out.put("new_tokens", d.newTokens());
            d.stopIds().forEach(out.putArray("stop_ids")::add);
        }
        d.endTokenMove(run.model().spec(), run.kind()).ifPresent(move -> {
            move.from().forEach(out.putArray("moved_ends")::add);
            out.put("end_token", move.to());
        });
        return out;
    }

    private static ObjectNode muon(MuonSpec muon) {
        ObjectNode out = JSON.objectNode();
        out.put("momentum", exactDecimal(muon.momentum()));
        out.put("nesterov", muon.nesterov());
        out.put("ns_steps", muon.nsSteps());
        out.put("adjust_lr_fn", muon.adjustment().key());
        return out;
    }

    /** Omits the tokenization settings, which the content digest of the rows already covers. */
    private static ObjectNode objective(ObjectiveSpec o, ChangeableValues initial) {
        ObjectNode out = JSON.objectNode();
        out.put("sample_length", o.sampleLength());
        return o.method()
                .match(sft -> out, dpo -> out.set("dpo", dpo(dpo)), grpo -> out.set("grpo", grpo(grpo, initial)));
    }

    private static ObjectNode dpo(ObjectiveSpec.Dpo settings) {
        ObjectNode dpo = JSON.objectNode();
        dpo.put("beta", exactDecimal(settings.beta()));
        dpo.put("label_smoothing", exactDecimal(settings.labelSmoothing()));
        dpo.put("length_normalized", settings.lengthNormalized());
        dpo.put("sft_weight", exactDecimal(settings.sftWeight()));
        dpo.put("keep_reference", settings.keepReference());
        return dpo;
    }

    private static ObjectNode grpo(ObjectiveSpec.Grpo settings, ChangeableValues initial) {
        ObjectNode grpo = JSON.objectNode();
        grpo.put("completions", settings.completions());
        grpo.put("prompt_tokens", settings.promptTokens());
        grpo.put("new_tokens", settings.newTokens());
        grpo.put("temperature", exactDecimal(settings.temperature()));
        grpo.put("top_p", exactDecimal(settings.topP()));
        grpo.put("clip", exactDecimal(settings.clip()));
        grpo.put("kl", exactDecimal(settings.kl()));
        grpo.put("entropy", exactDecimal(settings.entropy()));
        grpo.put("scaled", settings.scaled());
        grpo.put("mean", settings.mean().key());
        grpo.put("reward", settings.reward());
        initial.rewardCommand().forEach(grpo.putArray("command")::add);
        grpo.put("sees_all", settings.seesAll());
        if (!settings.listedEnds().isEmpty()) {
            settings.listedEnds().forEach(grpo.putArray("listed_ends")::add);
        }
        addFeedback(settings.feedback(), grpo);
        return grpo;
    }

    /** Omits defaults, so that stored runs keep their digest, and the URL and the copies, which a resume may change. */
    private static void addFeedback(FeedbackSpec feedback, ObjectNode out) {
        if (feedback.recorded()) {
            out.put("record", true);
        }
        for (FeedbackSpec.Weight weight : feedback.weights()) {
            out.withObjectProperty("weights").put(weight.name(), exactDecimal(weight.factor()));
        }
        if (feedback.hasEnvironment()) {
            EnvironmentSpec environment = feedback.environment();
            out.putObject("environment")
                    .put("turns", environment.turns())
                    .put("observation", environment.observation())
                    .put("reward", environment.reward().key());
        }
    }

    /** Returns a word of a command without the folder, if it is an absolute path. */
    public static String withoutFolder(String argument) {
        return argument.startsWith("/") ? argument.substring(argument.lastIndexOf('/') + 1) : argument;
    }

    private static ObjectNode prepare(PrepareSpec p, Map<String, String> digestByPath) {
        ArrayNode inputs = JSON.arrayNode();
        for (String input : p.inputs()) {
            inputs.add(contentDigest("prepare.in", input, digestByPath));
        }
        ObjectNode out = JSON.objectNode();
        out.set("in", inputs);
        out.put(
                "recipe",
                p.operatorsBuiltIn() ? p.operators() : contentDigest("prepare.recipe", p.operators(), digestByPath));
        if (!p.skippedOperators().isEmpty()) {
            p.skippedOperators().forEach(out.putArray("skip_operators")::add);
        }
        for (String benchmark : p.benchmarks()) {
            out.withArray("decontaminate").add(contentDigest("prepare.decontaminate", benchmark, digestByPath));
        }
        return out;
    }

    /** Converts exactly, so that a JSON writer's rounding cannot change the digest. */
    private static BigDecimal exactDecimal(double value) {
        return new BigDecimal(value);
    }

    private static String contentDigest(String key, String path, Map<String, String> digestByPath) {
        String digest = digestByPath.get(path);
        if (digest == null) {
            throw new IllegalArgumentException(key + " names " + path + ", but no content digest was given for it");
        }
        return digest;
    }
}
