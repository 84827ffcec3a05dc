package org.steelworks.gpu.train;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.gpu.generate.BatchGenerator;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.generate.WritingListener;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.RolloutRule;

/** Generates the answers to the prompts of a micro-batch, as the run's arithmetic prescribes. Device thread only. */
record Rollouts(SteelDecoder decoder, RunSetup setup, Set<Integer> ends) {

    /** A prompt, and how each of its answers is sampled. */
    record Group(int[] prompt, List<Sampling> draws) {}

    /** The answers of each group. */
    List<List<Answer>> generate(List<Group> groups, DeviceVectors weights, BooleanSupplier cancelled) {
        if (setup.arithmetic() == Arithmetic.V1) {
            return groups.stream()
                    .map(group -> withOwnPrompts(group, weights, cancelled))
                    .toList();
        }
        ObjectiveSpec.Grpo settings = setup.objective().grpo();
        int together = RolloutRule.groups(setup.model(), settings, groups.size());
        List<List<Answer>> answers = new ArrayList<>();
        for (int first = 0; first < groups.size(); first += together) {
            try (RolloutBatch batch = new RolloutBatch(decoder, weights, settings.newTokens(), ends, cancelled)) {
                answers.addAll(batch.generate(groups.subList(first, Math.min(groups.size(), first + together))));
            }
        }
        return answers;
    }

    /** Each answer reads the prompt itself, and the batch keeps its rows when answers end. */
    private List<Answer> withOwnPrompts(Group group, DeviceVectors weights, BooleanSupplier cancelled) {
        int most = setup.objective().grpo().newTokens();
        List<Written> written = new ArrayList<>();
        try (BatchGenerator generator = new BatchGenerator(decoder, weights, group.draws.size(), 0)) {
            for (Sampling sampling : group.draws) {
                Written one = new Written();
                written.add(one);
                generator.begin(group.prompt, new Generator.Request(most, sampling, ends), one, cancelled);
            }
            while (generator.open() > 0) {
                generator.advance();
            }
        }
        return written.stream().map(Written::answer).toList();
    }

    /** An answer while it is written. */
    private static final class Written implements WritingListener {
        private final IntStream.Builder ids = IntStream.builder();
        private boolean ended;
        private RuntimeException failure;

        @Override
        public boolean onToken(Completion.Token token) {
            ids.add(token.id());
            return true;
        }

        @Override
        public void onEnd(Completion.End how) {
            ended = how == Completion.End.STOP_TOKEN;
        }

        @Override
        public void onFailure(RuntimeException cause) {
            failure = cause;
        }

        Answer answer() {
            if (failure != null) {
                throw failure;
            }
            return new Answer(ids.build().toArray(), ended);
        }
    }
}
