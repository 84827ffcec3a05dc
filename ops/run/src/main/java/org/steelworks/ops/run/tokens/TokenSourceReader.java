package org.steelworks.ops.run.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.huggingface.ModelKind;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.ops.run.tokens.TokenSources.Start;
import org.steelworks.ops.run.tokens.TokenSources.StartTokenizer;

/** Reads the {@link TokenSources} of a run from this machine's disk. */
final class TokenSourceReader {
    private static final Logger LOG = LoggerFactory.getLogger(TokenSourceReader.class);

    private TokenSourceReader() {}

    /** Reads all sources. A tokenizer is read only if those before it do not fit the shards. */
    static TokenSources ofNewRun(RunSpec.Training run, List<PackedWith> shards) throws IOException {
        Optional<KnownTokenizer> named = named(run);
        Optional<Start> start = Optional.ofNullable(run.model().init()).flatMap(init -> start(init, named));
        boolean found = named.isPresent()
                || start.flatMap(Start::loadedTokenizer)
                        .filter(tokenizer -> shards.stream().allMatch(tokenizer::packed))
                        .isPresent();
        TokenSources.Config config = new TokenSources.Config(
                run.model().config(),
                run.model().spec(),
                statedIds(Path.of(run.model().config())));
        return new TokenSources(config, shards, named, found ? List.of() : copies(run, shards), start);
    }

    /** Reads only what {@link TokenAgreementRule#checkShards} needs. */
    static TokenSources ofShards(RunSpec.Training run, List<PackedWith> shards) throws IOException {
        Optional<KnownTokenizer> named = named(run);
        boolean digestsDiffer =
                shards.stream().map(PackedWith::tokenizerDigest).distinct().count() > 1;
        return new TokenSources(
                new TokenSources.Config(run.model().config(), run.model().spec(), Set.of()),
                shards,
                named,
                named.isEmpty() && digestsDiffer ? copies(run, shards) : List.of(),
                Optional.empty());
    }

    private static Optional<KnownTokenizer> named(RunSpec.Training run) throws IOException {
        return run.model().tokenizer() == null
                ? Optional.empty()
                : Optional.of(KnownTokenizer.read(Path.of(run.model().tokenizer())));
    }

    private static Set<String> statedIds(Path config) throws IOException {
        JsonNode keys = CanonicalJson.readLeniently(ModelConfigReader.readText(config), config.toString());
        return Stream.of(TokenRule.BOS_KEY, TokenRule.EOS_KEY)
                .filter(key -> (keys.path(key).isArray() ? keys.path(key).path(0) : keys.path(key)).isNumber())
                .collect(Collectors.toSet());
    }

    /** The node that read an index may have its folder under another path, so the recipe's own paths are tried too. */
    private static List<KnownTokenizer> copies(RunSpec.Training run, List<PackedWith> shards) {
        List<Path> folders = Stream.concat(
                        shards.stream().map(PackedWith::tokenizerCopy),
                        run.data().train().stream().map(set -> PackedWith.tokenizerCopy(Path.of(set.path()))))
                .distinct()
                .toList();
        List<KnownTokenizer> copies = new ArrayList<>();
        for (Path folder : folders) {
            List<PackedWith> unknown = shards.stream()
                    .filter(set -> copies.stream().noneMatch(copy -> copy.packed(set)))
                    .toList();
            if (unknown.isEmpty()) {
                break;
            }
            optionalTokenizer(folder)
                    .filter(copy -> unknown.stream().anyMatch(copy::packed))
                    .ifPresent(copies::add);
        }
        return copies;
    }

    private static Optional<KnownTokenizer> optionalTokenizer(Path folder) {
        try {
            return Optional.of(KnownTokenizer.read(folder));
        } catch (IOException e) {
            // No recipe key names this folder, so the run continues without it.
            LOG.debug("{} has no usable tokenizer", folder, e);
            return Optional.empty();
        }
    }

    /** Empty if the model cannot be read yet. The run reports that when it loads the weights. */
    static Optional<Start> start(String init, Optional<KnownTokenizer> named) {
        Path folder = StepName.folderOf(Path.of(init));
        try {
            if (ModelKind.of(folder) == ModelKind.CONFIGURED) {
                // The weights of a hub model may not be downloaded yet.
                ModelSpec spec = ModelImport.readSpec(folder);
                StartTokenizer tokenizer = startTokenizer(folder, named).orElseGet(StartTokenizer.Unknown::new);
                return Optional.of(new Start(
                        init,
                        spec,
                        tokenizer,
                        List.copyOf(ModelConventions.ofFiles(folder, null).listedEnds())));
            }
            try (ModelFolder model = ModelFolder.openMetadata(folder)) {
                return Optional.of(start(init, model, named));
            }
        } catch (IOException | FormatException | IllegalArgumentException e) {
            LOG.debug("the model {} cannot be read", init, e);
            return Optional.empty();
        }
    }

    private static Start start(String init, ModelFolder model, Optional<KnownTokenizer> named) throws IOException {
        ModelSpec spec = model.spec();
        StartTokenizer tokenizer = model.tokenizer()
                .flatMap(folder -> startTokenizer(folder, named))
                .or(() -> model.tokenizerDigest().map(StartTokenizer.DigestOnly::new))
                .orElseGet(StartTokenizer.Unknown::new);

        return new Start(
                init,
                spec,
                tokenizer,
                List.copyOf(ModelConventions.of(model, null).listedEnds()));
    }

    /** Reads the tokenizer in a folder, unless it is the named one, which is read already. */
    private static Optional<StartTokenizer> startTokenizer(Path folder, Optional<KnownTokenizer> named) {
        return named.filter(tokenizer -> tokenizer.folder().equals(folder))
                .or(() -> optionalTokenizer(folder))
                .map(StartTokenizer.Loaded::new);
    }
}
