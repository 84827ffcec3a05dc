package org.steelworks.ops.run.data;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.id.RunId;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.feed.ShardRequest;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.ListedShard;
import org.steelworks.data.shard.CandidateShards;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.ShardCopies;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.tokens.RunTokens;

/**
 * Shards to add to a run, opened in this process, read once and validated.
 *
 * @param offer the open shards; the caller closes them unless a {@link RunData} takes ownership
 */
public record AddedShards(CandidateShards offer, Addition addition) implements AutoCloseable {

    /**
     * Opens and validates the shards. Blocks while they are read from disk.
     *
     * @param paths absolute paths of shard files or folders
     * @param set the target shard set, as a 0-based index or a path; may be null if the run has only one
     * @throws InvalidShard if a shard cannot be added; the message names the shard and the cause
     */
    public static AddedShards open(RunSpec.Training spec, RunDataFile data, List<Path> paths, String set)
            throws IOException {
        ShardRequest.Added added =
                added(spec, paths.stream().map(Path::toString).toList(), set);
        ShardRequest request = RunDataState.request(new RunId("folder"), spec, Path.of(""), null);
        List<Path> folders =
                request.initialPaths().stream().map(ShardCopies.NONE::localPath).toList();
        List<Path> sources = new ArrayList<>(folders);
        spec.data().validation().forEach(source -> sources.add(Path.of(source.path())));
        sources.addAll(paths);
        CandidateShards offer = CandidateShards.open(paths, folders, request.expectation());
        try {
            return new AddedShards(
                    offer,
                    addition(spec, data, added, offer.listShards(), PackedWith.of(sources), ChildTasks.IN_PROCESS));
        } catch (IOException | RuntimeException e) {
            offer.close();
            throw e;
        }
    }

    /**
     * Builds the request to open the shards.
     *
     * @param paths absolute paths of shard files or folders
     * @param set as for {@link #open}
     * @throws InvalidShard if the run has no such set, or does not support additions
     */
    public static ShardRequest.Added added(RunSpec.Training spec, List<String> paths, String set) throws InvalidShard {
        int index = set(new SetNames(spec.data().train()), set);
        checkOrderAllowsAdditions(spec.data());
        return new ShardRequest.Added(index, paths);
    }

    /**
     * Validates opened shards against the run, and returns the addition to record. Reads the recipe's tokenizer.
     *
     * @param packingSettings how these shards and the run's existing shards were packed
     * @throws InvalidShard if a shard cannot be added; the message names the shard and the cause
     */
    public static Addition addition(
            RunSpec.Training spec,
            RunDataFile data,
            ShardRequest.Added added,
            List<ListedShard> shards,
            List<PackedWith> packingSettings,
            ChildTasks tasks)
            throws IOException {
        tasks.run(new CheckTokenizer(spec, packingSettings));
        Addition addition = new Addition(added.set(), added.paths(), shards, null);
        String refusal = data.validationError(addition);
        if (refusal != null) {
            throw new InvalidShard(refusal);
        }
        return addition;
    }

    private record CheckTokenizer(RunSpec.Training spec, List<PackedWith> packed) implements ChildTask<String> {
        @Override
        public ChildTask.Kind kind() {
            return ChildTask.Kind.REQUEST;
        }

        @Override
        public String activity() {
            return "reading the tokenizer of "
                    + packed.stream().map(PackedWith::folder).toList();
        }

        @Override
        public String run(TaskProgress progress) throws IOException {
            return RunTokens.check(spec, packed).orElse(null);
        }
    }

    private static int set(SetNames names, String setName) throws InvalidShard {
        if (setName == null && names.sets().size() == 1) {
            return 0;
        }
        int index = setName == null ? -1 : names.find(setName);
        if (index < 0) {
            throw new InvalidShard(
                    (setName == null ? "the run has several shard sets" : "the run has no shard set '" + setName + "'")
                            + "; specify the set for the new shards, by number or path, from " + names.describe());
        }
        return index;
    }

    private static void checkOrderAllowsAdditions(DataSpec data) throws InvalidShard {
        if (data.order() == DataSpec.Order.ORIGINAL && data.train().size() > 1) {
            throw new InvalidShard("data.order is original and the run has "
                    + data.train().size() + " shard sets: this order draws sets at random, so shards cannot be added to"
                    + " one of them; that needs order: permuted");
        }
    }

    @Override
    public void close() {
        offer.close();
    }
}
