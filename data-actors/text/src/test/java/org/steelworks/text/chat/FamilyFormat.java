package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Our own chat templates with the traits of a family's, and that family's added tokens. */
public enum FamilyFormat {
    GEMMA4(
            "channel.jinja",
            "<|turn> <turn|> <|think|> <|channel> <channel|> <|tool> <tool|> <|tool_call> <tool_call|>"
                    + " <|tool_response> <tool_response|> <|\"|>",
            List.of()),
    EXAONE4(
            "brackets.jinja",
            "[|system|] [|user|] [|assistant|] [|tool|] [|endofturn|]",
            List.of("<think>", "</think>", "<tool_call>", "</tool_call>", "<tool_result>", "</tool_result>"));

    private final String file;
    private final String special;

    @SuppressWarnings("ImmutableEnumChecker")
    private final List<String> ordinary;

    FamilyFormat(String file, String special, List<String> ordinary) {
        this.file = file;
        this.special = special;
        this.ordinary = ordinary;
    }

    public String template() throws IOException {
        try (InputStream in = FamilyFormat.class.getResourceAsStream("/chat/" + file)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    public List<String> specialTokens() {
        return List.of(special.split(" "));
    }

    ChatRenderer renderer() throws IOException {
        return new ChatRenderer(
                ModelTemplate.of(template(), Map.of()), Set.copyOf(specialTokens()), Set.copyOf(ordinary));
    }

    /** Gives a folder's tokenizer the template, and appends the tokens that its configuration does not list yet. */
    public Path addTo(Path folder) throws IOException {
        ObjectMapper json = new ObjectMapper();
        Path configFile = folder.resolve("tokenizer_config.json");
        ObjectNode config = (ObjectNode) json.readTree(configFile.toFile());
        ObjectNode added = config.withObjectProperty("added_tokens_decoder");
        int id = added.properties().stream()
                .mapToInt(token -> Integer.parseInt(token.getKey()))
                .max()
                .orElseThrow();
        List<String> tokens = new ArrayList<>(specialTokens());
        tokens.addAll(ordinary);
        tokens.removeAll(added.findValuesAsText("content"));
        for (String token : tokens) {
            added.putObject(Integer.toString(++id)).put("content", token).put("special", !ordinary.contains(token));
        }
        json.writeValue(configFile.toFile(), config);
        Files.writeString(folder.resolve("chat_template.jinja"), template());
        return folder;
    }
}
