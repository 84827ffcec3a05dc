package org.steelworks.ops.run.tokens;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.steelworks.core.recipe.AutoKeys;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.ops.run.recipe.SettingsRule.Warning;

/**
 * Resolves the tokens of a new pretraining run. The shards decide, because the model learns what they contain. The
 * other sources add what an index lacks, and must not contradict it.
 */
final class TokenRule {
    static final String BOS_KEY = "bos_token_id";
    static final String EOS_KEY = "eos_token_id";

    private static final String CONFIG = "model.config";

    /** The description, and the findings that do not stop the run. */
    record Result(TokenDescription tokens, List<Warning> warnings) {}

    private final TokenSources sources;
    private final PackedWith first;
    private final List<Warning> warnings = new ArrayList<>();

    /** Null if only its digest is known. */
    private final KnownTokenizer tokenizer;

    private TokenRule(TokenSources sources) {
        this.sources = sources;
        this.first = sources.shards().get(0);
        this.tokenizer = Stream.of(sources.named().stream(), startTokenizer().stream(), sources.copies().stream())
                .flatMap(Function.identity())
                .filter(candidate -> sources.shards().stream().allMatch(candidate::packed))
                .findFirst()
                .orElse(null);
    }

    /**
     * @param sources must have at least one index
     * @param ignoreIndex the recipe's {@code train.ignore_index}, or empty if it has none
     * @throws InvalidShard if two sources contradict each other
     */
    static Result resolve(TokenSources sources, OptionalInt ignoreIndex) throws InvalidShard {
        TokenRule rule = new TokenRule(sources);
        if (sources.start().isPresent()) {
            TokenAgreementRule.checkStart(sources.start().get(), rule.first, rule.tokenizer);
        }
        TokenAgreementRule.checkShards(sources);
        if (sources.start().isPresent()) {
            TokenAgreementRule.checkSize(sources.start().get(), sources.config());
        }
        return new Result(rule.describe(ignoreIndex), List.copyOf(rule.warnings));
    }

    private TokenDescription describe(OptionalInt requestedIgnoreIndex) throws InvalidShard {
        checkConfigEnd();
        checkDocumentStarts();
        int bos = bos();
        List<Integer> otherEnds = otherEnds();
        int ignoreIndex =
                requestedIgnoreIndex.isPresent() ? checked(requestedIgnoreIndex.getAsInt()) : defaultIgnoreIndex();
        Map<Integer, String> texts = new TreeMap<>();
        if (tokenizer == null) {
            warnings.add(new Warning(
                    "model.tokenizer",
                    "this machine has no copy of the tokenizer that packed " + first.folder()
                            + ", so exports will have none",
                    "Name its folder or hub name"));
        } else {
            Stream.concat(Stream.of(bos, first.eosId(), first.padId(), ignoreIndex), otherEnds.stream())
                    .filter(tokenizer::has)
                    .forEach(id -> texts.put(id, tokenizer.quoted(id)));
        }
        return new TokenDescription(
                tokenizer == null ? null : tokenizer.folder().toString(),
                tokenizerSource(),
                tokenizer == null ? first.tokenizerDigest() : tokenizer.digest(),
                first.vocabularySize(),
                bos,
                first.eosId(),
                otherEnds,
                first.padId(),
                ignoreIndex,
                texts);
    }

    private String tokenizerSource() {
        if (sources.named().isPresent()) {
            return "model.tokenizer";
        }
        return startTokenizer().filter(own -> own.equals(tokenizer)).isPresent() ? "model.init" : "shards";
    }

    private Optional<KnownTokenizer> startTokenizer() {
        return sources.start().flatMap(TokenSources.Start::loadedTokenizer);
    }

    /** An id that this tokenizer lacks is left over from another one. An ordinary token may be meant, but cannot be right. */
    private void checkConfigEnd() throws InvalidShard {
        int stated = sources.config().spec().eosId();
        if (!sources.config().statedIds().contains(EOS_KEY) || endsDocuments(stated)) {
            return;
        }
        String conflict = sources.config().file() + " has " + EOS_KEY + " " + name(stated) + ", but the documents in "
                + first.folder() + " end with " + name(first.eosId());
        if (tokenizer != null && tokenizer.isOrdinary(stated)) {
            throw new InvalidShard(CONFIG + " " + conflict + ": the model would stop at an ordinary token. Remove "
                    + BOS_KEY + " and " + EOS_KEY
                    + " from that file, or from a copy of it; the run then takes them from the shards");
        }
        if (tokenizer == null || !tokenizer.isMarker(stated)) {
            warnings.add(new Warning(
                    CONFIG, conflict + ", so the model gets that end token", "Remove " + EOS_KEY + " from that file"));
        }
    }

    /** The starting model was trained with the BOS token of its own tokenizer. The new one gets that of the run's. */
    private void checkDocumentStarts() {
        Stream.concat(startTokenizer().stream(), Stream.ofNullable(tokenizer))
                .filter(known -> known.promptStart() >= 0)
                .findFirst()
                .ifPresent(this::checkDocumentStarts);
    }

    private void checkDocumentStarts(KnownTokenizer known) {
        List<String> folders = sources.shards().stream()
                .filter(set -> set.lacksBos(known.promptStart()))
                .map(PackedWith::folder)
                .distinct()
                .toList();
        if (!folders.isEmpty()) {
            warnings.add(new Warning(
                    "data",
                    "the documents in " + folders.get(0)
                            + (folders.size() > 1 ? " and in " + (folders.size() - 1) + " more of the folders" : "")
                            + " do not begin with the BOS token " + known.quoted(known.promptStart())
                            + ", which the model gets before every prompt, so training and use would differ",
                    "Pack their text again with steel pack --tokenizer " + known.folder() + ", without --no-bos"));
        }
    }

    private boolean endsDocuments(int id) {
        return sources.shards().stream().anyMatch(set -> set.eosId() == id);
    }

    /** Qwen's tokenizers have no begin token, but their configurations name a special token as one. */
    private int bos() {
        int own = tokenizer == null ? first.bosId() : tokenizer.bosId();
        if (!sources.config().statedIds().contains(BOS_KEY)) {
            return own;
        }
        int stated = sources.config().spec().bosId();
        boolean isMarker = tokenizer == null
                ? stated == own || stated == first.padId() || stated == first.eosId()
                : tokenizer.isMarker(stated);
        if (!isMarker) {
            warnings.add(new Warning(
                    CONFIG,
                    sources.config().file() + " has " + BOS_KEY + " " + name(stated)
                            + ", which is no special token of the shards' tokenizer, so the model gets "
                            + (own < 0 ? "no begin token" : name(own)),
                    "Remove " + BOS_KEY + " from that file"));
        }
        return own < 0 && isMarker ? stated : own;
    }

    /** The end tokens of the other sets, and the special tokens at which the starting model or the configuration stops. */
    private List<Integer> otherEnds() {
        Stream<Integer> stated = sources.config().statedIds().contains(EOS_KEY)
                ? Stream.of(sources.config().spec().eosId())
                : Stream.empty();
        Stream<Integer> inherited = sources.start().stream().flatMap(start -> start.endIds().stream());
        return Stream.concat(
                        sources.shards().stream().map(PackedWith::eosId),
                        Stream.concat(inherited, stated).filter(id -> tokenizer != null && tokenizer.isMarker(id)))
                .filter(id -> id != first.eosId())
                .distinct()
                .toList();
    }

    private int defaultIgnoreIndex() throws InvalidShard {
        int id = PackedWith.ignoreIndex(sources.shards()).orElseThrow();
        for (PackedWith set : sources.shards()) {
            if (set.padId() != id && !endsDocuments(set.padId())) {
                String other = sources.shards().stream()
                        .filter(each -> each.padId() == id)
                        .findFirst()
                        .orElseThrow()
                        .folder();
                throw new InvalidShard("the shards in " + set.folder() + " are padded with " + name(set.padId())
                        + ", and those in " + other + " with " + name(id)
                        + ", but the loss can ignore only one token: pack them with the same padding, or set "
                        + AutoKeys.IGNORE_INDEX + " to one of the two");
            }
        }
        return id;
    }

    private int checked(int ignoreIndex) {
        String hint = "Remove the key, and the run chooses "
                + PackedWith.ignoreIndex(sources.shards()).orElseThrow() + " from its shards";
        boolean pads = sources.shards().stream().anyMatch(set -> set.padId() == ignoreIndex);
        boolean ordinary = tokenizer == null
                ? ignoreIndex >= 0 && ignoreIndex < first.vocabularySize()
                : tokenizer.isOrdinary(ignoreIndex);
        if (endsDocuments(ignoreIndex)) {
            warnings.add(new Warning(
                    AutoKeys.IGNORE_INDEX,
                    "the value " + ignoreIndex
                            + " is the token at the end of each document: it never gets a loss, and the model will not learn to stop",
                    hint));
        } else if (ordinary && !pads) {
            warnings.add(new Warning(
                    AutoKeys.IGNORE_INDEX,
                    "the value " + name(ignoreIndex)
                            + " is an ordinary token, which the model will never learn to write; the shards are padded with "
                            + name(first.padId()),
                    hint));
        }
        return ignoreIndex;
    }

    private String name(int id) {
        return tokenizer != null && tokenizer.has(id) ? id + " (" + tokenizer.quoted(id) + ")" : Integer.toString(id);
    }
}
