package org.steelworks.data.shard;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.steelworks.core.digest.JsonErrorPosition;
import org.steelworks.data.shard.foreign.IdType;
import org.steelworks.data.shard.foreign.TokenArray;
import org.steelworks.data.shard.foreign.TokenFormat;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.data.shard.format.ShardHeader;
import org.steelworks.data.shard.format.TokenType;

/**
 * The content of a shard folder's {@code index.json}.
 *
 * @param blockLength the number of tokens per block
 * @param tokenizerDigest the digest of the tokenizer that produced the IDs
 * @param vocabularySize that tokenizer's vocabulary size
 * @param padId the padding token
 * @param eosId the token that ends a document
 * @param bosId the tokenizer's begin token, or -1 if it has none or the index does not record it
 * @param documentPrefix the tokens that were put before each document. It is null if that is not recorded: for a
 *     tokenizer that adds none, for converted ids, under Steel-LLM's rules, and by earlier releases
 * @param documents the total number of documents
 * @param shards the shards, in order
 */
public record ShardIndex(
        int blockLength,
        String tokenizerDigest,
        int vocabularySize,
        int padId,
        int eosId,
        int bosId,
        List<Integer> documentPrefix,
        long documents,
        List<Shard> shards) {
    /** Name of the file. */
    public static final String FILE = "index.json";

    private static final String FORMAT = "steel-shards";
    private static final int VERSION = 1;
    private static final String DOCUMENT_PREFIX = "document_prefix";
    private static final JsonMapper JSON = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    /**
     * One shard.
     *
     * @param file its name in the folder
     * @param sha256 the digest of the whole file
     * @param blocks the number of blocks, including padding
     * @param tokens the number of tokens, excluding padding
     */
    public record Shard(String file, String sha256, ShardHeader header, long blocks, long tokens) {
        /** The shard's tokens without its padding. */
        public TokenArray ids(Path folder) {
            IdType type = header.type().bytes() == Short.BYTES ? IdType.UINT16 : IdType.INT32;
            return new TokenArray(folder.resolve(file), TokenFormat.HEADERLESS, type, ShardHeader.BYTES, tokens);
        }
    }

    public ShardIndex {
        shards = List.copyOf(shards);
    }

    /** Creates an index without a begin token. */
    public ShardIndex(
            int blockLength,
            String tokenizerDigest,
            int vocabularySize,
            int padId,
            int eosId,
            long documents,
            List<Shard> shards) {
        this(blockLength, tokenizerDigest, vocabularySize, padId, eosId, -1, null, documents, shards);
    }

    /** The total number of tokens, excluding padding. */
    public long tokens() {
        return shards.stream().mapToLong(Shard::tokens).sum();
    }

    /** The total number of blocks, including padding. */
    public long blocks() {
        return shards.stream().mapToLong(Shard::blocks).sum();
    }

    /** The index as JSON text. */
    public String toJson() {
        ObjectNode root = JSON.createObjectNode();
        root.put("format", FORMAT).put("version", VERSION);
        root.put("block_length", blockLength);
        root.put("tokenizer_digest", tokenizerDigest);
        root.put("vocabulary_size", vocabularySize);
        root.put("pad_id", padId).put("eos_id", eosId);
        if (bosId >= 0) {
            root.put("bos_id", bosId);
        }
        if (documentPrefix != null) {
            documentPrefix.forEach(root.putArray(DOCUMENT_PREFIX)::add);
        }
        root.put("documents", documents).put("tokens", tokens()).put("blocks", blocks());
        var list = root.putArray("shards");
        for (Shard shard : shards) {
            ObjectNode node = list.addObject();
            node.put("file", shard.file()).put("sha256", shard.sha256());
            node.put("blocks", shard.blocks()).put("tokens", shard.tokens());
            node.putObject("header")
                    .put("version", 1)
                    .put("type", shard.header().type().name().toLowerCase(Locale.ROOT))
                    .put("elements", shard.header().elements());
        }
        return root.toPrettyString() + "\n";
    }

    /**
     * Reads the index of a folder.
     *
     * @throws InvalidShard if the file is not a valid index
     */
    public static ShardIndex read(Path folder) throws IOException {
        Path file = folder.resolve(FILE);
        String text = Files.readString(file);
        JsonNode root;
        try {
            root = JSON.readTree(text);
        } catch (JsonProcessingException e) {
            throw new InvalidShard(
                    file + JsonErrorPosition.of(e) + ": not valid JSON (" + e.getOriginalMessage()
                            + "); pack the text again"
                            + (text.contains(FORMAT)
                                    ? ", or delete the file to read the shards without it"
                                    : " into another folder"),
                    e);
        }
        if (!root.has("format") && !root.has("block_length")) {
            throw new InvalidShard(
                    ForeignTokens.advice(folder)
                            .orElse(
                                    file
                                            + ": is not the index of Steelworks' shards; pack the text or the tokens into another folder with steel pack"));
        }
        Fields fields = new Fields(file, root);
        if (!fields.text("format").equals(FORMAT) || fields.number("version") != VERSION) {
            throw new InvalidShard(file + ": is '" + fields.text("format") + "' version " + fields.number("version")
                    + ", known is " + FORMAT + " version " + VERSION + "; pack the text again");
        }
        List<Shard> shards = new ArrayList<>();
        for (JsonNode node : root.path("shards")) {
            shards.add(shard(file, node));
        }
        List<Integer> prefix = new ArrayList<>();
        root.path(DOCUMENT_PREFIX).forEach(id -> prefix.add(id.asInt()));
        return new ShardIndex(
                Math.toIntExact(fields.number("block_length")),
                fields.text("tokenizer_digest"),
                Math.toIntExact(fields.number("vocabulary_size")),
                Math.toIntExact(fields.number("pad_id")),
                Math.toIntExact(fields.number("eos_id")),
                root.path("bos_id").asInt(-1),
                root.path(DOCUMENT_PREFIX).isArray() ? List.copyOf(prefix) : null,
                fields.number("documents"),
                shards);
    }

    private static Shard shard(Path file, JsonNode node) throws InvalidShard {
        Fields fields = new Fields(file, node);
        String name = fields.text("file");
        if (name.startsWith("/") || List.of(name.split("/", -1)).contains("..")) {
            throw new InvalidShard(file + ": shards[].file names a file outside this folder; pack the text again, or"
                    + " delete the index to read the shards without it");
        }
        Fields header = new Fields(file, node.path("header"));
        String type = header.text("type");
        TokenType tokenType = Arrays.stream(TokenType.values())
                .filter(t -> t.name().toLowerCase(Locale.ROOT).equals(type))
                .findFirst()
                .orElseThrow(
                        () -> new InvalidShard(file + ": shards[].header.type '" + type + "' is unknown; pack again"));
        return new Shard(
                name,
                fields.text("sha256"),
                new ShardHeader(tokenType, header.number("elements")),
                fields.number("blocks"),
                fields.number("tokens"));
    }

    /** Reads required fields. */
    private record Fields(Path file, JsonNode node) {
        String text(String key) throws InvalidShard {
            if (!node.path(key).isTextual()) {
                throw missing(key, "a text");
            }
            return node.path(key).textValue();
        }

        long number(String key) throws InvalidShard {
            if (!node.path(key).isIntegralNumber()) {
                throw missing(key, "a whole number");
            }
            return node.path(key).longValue();
        }

        private InvalidShard missing(String key, String expectedType) {
            return new InvalidShard(file + ": '" + key + "' is missing or not " + expectedType
                    + "; pack the text again, or delete the file to read the shards without it");
        }
    }
}
