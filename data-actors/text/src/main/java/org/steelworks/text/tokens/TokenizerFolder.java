package org.steelworks.text.tokens;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.Writer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads the files of a tokenizer folder. Every error message names the file. */
public final class TokenizerFolder {
    /** Field names are not canonicalized, because a vocabulary has 150,000 of them. */
    public static final JsonMapper JSON = JsonMapper.builder(JsonFactory.builder()
                    .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxStringLength(Integer.MAX_VALUE)
                            .build())
                    .build())
            .enable(StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION)
            .enable(JsonNodeFeature.WRITE_PROPERTIES_SORTED)
            .build();

    /** The file that holds a whole tokenizer. */
    public static final String TOKENIZER_JSON = "tokenizer.json";

    private final Path folder;

    TokenizerFolder(Path folder) throws NoSuchFileException {
        if (!Files.isDirectory(folder)) {
            throw new NoSuchFileException("tokenizer " + folder + ": "
                    + (Files.exists(folder) ? "is a file, not a folder" : "there is no such folder")
                    + "; name a folder that holds tokenizer.json, or vocab.json, merges.txt and tokenizer_config.json");
        }
        this.folder = folder;
    }

    /** Reads a value from a parser that is at the start of an object, and leaves the parser at the object's end. */
    interface ObjectParser<T> {
        T read(JsonParser json) throws IOException;
    }

    /** The content of {@code tokenizer_config.json}, or an empty object if the file is missing. */
    ObjectNode config() throws IOException {
        return has("tokenizer_config.json") ? readObject("tokenizer_config.json") : JSON.createObjectNode();
    }

    /** The content of {@code special_tokens_map.json}, or an empty object if the file is missing. */
    ObjectNode specialTokensMap() throws IOException {
        return has("special_tokens_map.json") ? readObject("special_tokens_map.json") : JSON.createObjectNode();
    }

    boolean has(String name) {
        return Files.isRegularFile(folder.resolve(name));
    }

    ObjectNode readObject(String name) throws IOException {
        return parse(name, JSON::readTree);
    }

    /** Parses a JSON file that must contain exactly one object. */
    <T> T parse(String name, ObjectParser<T> reader) throws IOException {
        try (Reader text = new InputStreamReader(
                        Files.newInputStream(folder.resolve(name)), StandardCharsets.UTF_8.newDecoder());
                JsonParser json = JSON.createParser(text)) {
            if (json.nextToken() != JsonToken.START_OBJECT) {
                throw new InvalidTokenizer(
                        folder.resolve(name) + ": is JSON, but not an object; it is not a tokenizer file");
            }
            T read = reader.read(json);
            if (json.nextToken() != null) {
                throw new JsonParseException(json, "text after the object");
            }
            return read;
        } catch (CharacterCodingException e) {
            throw notUtf8(name, e);
        } catch (JsonProcessingException e) {
            long line = e.getLocation() == null ? 0 : e.getLocation().getLineNr();
            throw new InvalidTokenizer(
                    folder.resolve(name) + ", line " + line + ": not valid JSON (" + e.getOriginalMessage()
                            + "); copy the file again from its source",
                    e);
        }
    }

    /** Copies {@code tokenizer.json} with other added tokens. The vocabulary and the merges keep their form. */
    void copyDefinition(JsonNode addedTokens, Writer target) throws IOException {
        try (JsonGenerator out = JSON.createGenerator(target)) {
            out.writeStartObject();
            out.writeFieldName(ListedTokens.ADDED_TOKENS);
            JSON.writeTree(out, addedTokens);
            parse(TOKENIZER_JSON, in -> {
                while (in.nextToken() == JsonToken.FIELD_NAME) {
                    if (in.currentName().equals(ListedTokens.ADDED_TOKENS)) {
                        in.nextToken();
                        in.skipChildren();
                    } else {
                        out.copyCurrentStructure(in);
                    }
                }
                return target;
            });
            out.writeEndObject();
        }
    }

    String text(String name) throws IOException {
        try {
            return Files.readString(folder.resolve(name), StandardCharsets.UTF_8);
        } catch (CharacterCodingException e) {
            throw notUtf8(name, e);
        }
    }

    private InvalidTokenizer notUtf8(String name, CharacterCodingException e) {
        return new InvalidTokenizer(folder.resolve(name) + ": not UTF-8 text; copy the file again from its source", e);
    }

    InvalidTokenizer invalid(String name, String reason) {
        return new InvalidTokenizer(folder.resolve(name) + ": " + reason);
    }

    @Override
    public String toString() {
        return folder.toString();
    }

    static String tokenText(JsonNode token) {
        if (token.isTextual()) {
            return token.textValue();
        }
        return token.path("content").isTextual() ? token.path("content").textValue() : "";
    }
}
