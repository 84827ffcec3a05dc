package org.steelworks.gpu.model;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;
import org.steelworks.core.spec.RopeSpec;
import org.steelworks.gpu.fixture.Examples;

/** Draws a model and examples whose sizes follow from a seed. The sizes are 1, 2, odd, or next to a chunk of 64. */
final class RandomShape {
    private static final int[] SIZES = {1, 2, 3, 5, 7, 9, 17, 31, 63, 64, 65};
    private static final int[] HEAD_SIZES = {2, 2, 4, 6, 10, 18, 62, 64, 66};

    /** @param examples they share a prompt, which may be a single token */
    record Case(ParameterTable table, List<int[]> examples) {
        @Override
        public String toString() {
            return table.spec() + ", examples of "
                    + examples.stream().map(example -> example.length).toList() + " tokens";
        }
    }

    private final SplittableRandom random;

    private RandomShape(long seed) {
        this.random = new SplittableRandom(seed);
    }

    static Case of(long seed) {
        return new RandomShape(seed).draw();
    }

    private Case draw() {
        ModelSpec base = model();
        ModelSpec spec = random.nextBoolean() ? base : base.withLora(adapter(base));
        ParameterTable table = random.nextInt(3) > 0
                ? ParameterTable.of(spec)
                : ParameterTable.of(spec, (long) (1 + random.nextInt(spec.vocabSize())) * spec.hiddenSize());
        int[] prompt = tokens(spec, random.nextBoolean() ? 1 : size());
        List<int[]> examples = Stream.generate(() -> Examples.of(prompt, tokens(spec, size())))
                .limit(1 + random.nextInt(3))
                .toList();
        return new Case(table, examples);
    }

    private int[] tokens(ModelSpec spec, int count) {
        return random.ints(count, 0, spec.vocabSize()).toArray();
    }

    private int size() {
        return SIZES[random.nextInt(SIZES.length)];
    }

    /** The large epsilon keeps the norm of one or two elements smooth, which would otherwise be a step. */
    private ModelSpec model() {
        boolean general = random.nextInt(3) > 0;
        int kvHeads = 1 + random.nextInt(2);
        int headSize = HEAD_SIZES[random.nextInt(HEAD_SIZES.length)];
        return ModelSpec.builder()
                .vocabSize(Math.max(2, size()))
                .hiddenSize(size())
                .layers(1 + random.nextInt(3))
                .maxPositions(256)
                .rmsNormEps(0.01)
                .tied(random.nextBoolean())
                .heads(kvHeads * (1 + random.nextInt(headSize > 18 ? 2 : 3)), kvHeads)
                .headSize(headSize)
                .attentionBias(any(AttentionSpec.Bias.values()))
                .qkNorm(random.nextBoolean())
                .window(general || random.nextInt(4) == 0 ? size() : 0)
                .rope(RopeSpec.unscaled(1000).withRotaryFraction(general && headSize % 4 == 0 ? 0.5 : 1))
                .feedForward(FeedForwardSpec.swiGlu(size(), random.nextBoolean()))
                .blocks(general ? blocks() : BlockSpec.STANDARD)
                .build();
    }

    /** The delta rule scales keys to length 1 with a fixed epsilon, so its keys have at least five elements. */
    private BlockSpec blocks() {
        int keyHeads = 1 + random.nextInt(2);
        int keySize = Math.max(5, size());
        int valueSize = keySize > 17 ? 1 + random.nextInt(3) : size();
        BlockSpec.Builder blocks = BlockSpec.builder()
                .layerTypes(
                        Stream.generate(() -> any(LayerType.values())).limit(3).toList())
                .convTaps(1 + random.nextInt(4))
                .deltaRule(new BlockSpec.DeltaRule(keyHeads, keyHeads * (1 + random.nextInt(3)), keySize, valueSize));
        for (BlockSpec.Option option : BlockSpec.Option.values()) {
            blocks.with(option, random.nextBoolean());
        }
        if (random.nextInt(3) == 0) {
            return carrying(blocks);
        }
        if (random.nextBoolean()) {
            blocks.name(ModuleRole.QUERY_KEY_VALUE, "self_attn.qkv_proj").name(ModuleRole.GATE_UP, "mlp.gate_up_proj");
        }
        if (random.nextBoolean()) {
            blocks.name(ModuleRole.MIXER_POST_NORM, "mixer_post_layernorm")
                    .name(ModuleRole.MLP_POST_NORM, "mlp_post_layernorm");
        }
        if (random.nextBoolean()) {
            blocks.multipliers(new BlockSpec.Multipliers(3, 0.5, 0.2, 2))
                    .queryScale(new BlockSpec.QueryScale(0.1, size()));
        }
        if (random.nextBoolean() && !blocks.build().has(BlockSpec.Option.GATED_QUERY)) {
            blocks.name(ModuleRole.HEAD_GATE, "self_attn.g_proj");
        }
        return blocks.build();
    }

    /** A layer reads keys only if an earlier one has its type, so one type is drawn more often. */
    private BlockSpec carrying(BlockSpec.Builder blocks) {
        LayerType first = random.nextBoolean() ? LayerType.FULL_ATTENTION : LayerType.SLIDING_ATTENTION;
        return blocks.layerTypes(List.of(first, random.nextBoolean() ? first : any(LayerType.values()), first))
                .slidingRope(RopeSpec.unscaled(100))
                .fullHeadSize(random.nextBoolean() ? 0 : 12)
                .sharedKeys(new BlockSpec.SharedKeys(1 + random.nextInt(2), random.nextBoolean()))
                .layerInputs(random.nextBoolean() ? null : new BlockSpec.LayerInputs(size(), random.nextInt(2)))
                .name(ModuleRole.LAYER_SCALAR, "layer_scalar")
                .logitCap(random.nextInt(3) * 0.5)
                .build();
    }

    private LoraSpec adapter(ModelSpec base) {
        List<String> modules = LoraSpec.supportedModules(base, 0, base.layers());
        String certain = modules.get(random.nextInt(modules.size()));
        boolean all = random.nextBoolean();
        int rank = random.nextInt(4) == 0 ? 1 : size();
        return new LoraSpec(
                rank,
                Math.sqrt(rank),
                modules.stream()
                        .filter(module -> all || module.equals(certain) || random.nextBoolean())
                        .toList());
    }

    private <T> T any(T[] values) {
        return values[random.nextInt(values.length)];
    }
}
