package org.steelworks.ops.remote.webhook;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.net.URI;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.steelworks.core.json.Mappers;
import org.steelworks.core.spec.Keyed;

/** The message formats. In chat messages, an event is one line without markup or mentions. */
enum WebhookFormat implements Keyed {
    JSON,
    SLACK,
    FEISHU;

    /** Keeps a request below Feishu's 20 KB, even at six bytes per character. */
    private static final int MAX_CHAT_CHARS = 2_800;

    private static final int MAX_LINE_CODE_POINTS = 700;
    private static final int MAX_CHAT_EVENTS = 20;
    /** The messages with which Feishu's code 9499 counts as a rate limit. */
    private static final Pattern RATE_LIMIT = Pattern.compile("(?i)^$|too many|frequen|rate.?limit");

    /** Recognizes the URLs that Slack, Feishu and Lark issue. */
    static WebhookFormat of(URI url) {
        if (url.getHost().equalsIgnoreCase("hooks.slack.com") && url.getPath().startsWith("/services/")) {
            return SLACK;
        }
        return url.getPath().startsWith("/open-apis/bot/v2/hook/") ? FEISHU : JSON;
    }

    /**
     * Builds one message.
     *
     * @param source the name of the sending node or run
     * @param dropped the number of earlier events that were not delivered
     */
    JsonNode message(String source, List<Notification> events, long dropped) {
        return switch (this) {
            case JSON -> json(source, events, dropped);
            case SLACK -> slack(chatLines(source, events, dropped));
            case FEISHU -> feishu(chatLines(source, events, dropped));
        };
    }

    /** Returns the error code in a response, or 0. Feishu also reports errors with HTTP 200. */
    int errorCode(JsonNode response) {
        return this == FEISHU ? response.path("code").asInt() : 0;
    }

    /** Feishu reports its rate limits with these codes instead of HTTP 429. It also uses 9499 for a bad request. */
    boolean isRateLimited(JsonNode response) {
        int code = errorCode(response);
        return code == 11232
                || (code == 9499
                        && RATE_LIMIT.matcher(response.path("msg").asText()).find());
    }

    private static JsonNode json(String source, List<Notification> events, long dropped) {
        ObjectNode message =
                Mappers.JSON.createObjectNode().put("source", source).put("dropped", dropped);
        ArrayNode entries = message.putArray("events");
        for (Notification event : events) {
            entries.addObject()
                    .put("event", event.type().key())
                    .put("time", Instant.ofEpochMilli(event.timeMs()).toString())
                    .put("text", event.text())
                    .set(event.type() == Notification.Type.JOB_ENDED ? "job" : "alert", event.subject());
        }
        return message;
    }

    private static JsonNode slack(List<String> lines) {
        String text = String.join("\n", lines)
                .replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;");
        return Mappers.JSON
                .createObjectNode()
                .put("text", text)
                .put("mrkdwn", false)
                .put("parse", "none")
                .put("unfurl_links", false)
                .put("unfurl_media", false);
    }

    private static JsonNode feishu(List<String> lines) {
        ObjectNode message = Mappers.JSON.createObjectNode().put("msg_type", "post");
        ArrayNode paragraphs = message.putObject("content")
                .putObject("post")
                .putObject("zh_cn")
                .putArray("content");
        // With a full-width sign, no text can form an <at> tag.
        lines.forEach(
                line -> paragraphs.addArray().addObject().put("tag", "text").put("text", line.replace('<', '＜')));
        return message;
    }

    private static List<String> chatLines(String source, List<Notification> events, long dropped) {
        List<String> lines = new ArrayList<>(List.of(oneLine("Steelworks (" + source + ")")));
        int chars = lines.get(0).length();
        for (int i = 0; i < events.size(); i++) {
            String line = oneLine(events.get(i).text());
            chars += line.length();
            if (i == MAX_CHAT_EVENTS || chars > MAX_CHAT_CHARS) {
                lines.add("… and " + (events.size() - i) + " more: see the dashboard or steel status");
                break;
            }
            lines.add(line);
        }
        if (dropped > 0) {
            lines.add("Earlier events that were not delivered: " + dropped);
        }
        return lines;
    }

    private static String oneLine(String text) {
        String line = text.replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}\\x{202A}-\\x{202E}\\x{2066}-\\x{2069}]+", " ");
        return line.codePointCount(0, line.length()) <= MAX_LINE_CODE_POINTS
                ? line
                : line.substring(0, line.offsetByCodePoints(0, MAX_LINE_CODE_POINTS)) + "…";
    }
}
