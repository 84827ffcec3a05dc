package org.steelworks.ops.platform.http;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A path with parameters in braces, such as {@code /api/v1/jobs/{id}}. A parameter matches only lowercase letters,
 * digits and hyphens, which rules out path traversal. {@code {worker}} matches a worker id, with an escaped or plain
 * slash.
 */
public final class PathTemplate {
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{([a-z]+)}");
    private static final String NAME = "([a-z0-9-]{1,64})";
    private static final String WORKER = "([a-z0-9-]{1,64}(?:/|%2[Ff])w[0-9]{1,4})";

    private final Pattern pattern;
    private final List<String> names = new ArrayList<>();

    public PathTemplate(String template) {
        StringBuilder regex = new StringBuilder();
        Matcher placeholder = PLACEHOLDER.matcher(template);
        int from = 0;
        while (placeholder.find()) {
            regex.append(Pattern.quote(template.substring(from, placeholder.start())));
            regex.append(placeholder.group(1).equals("worker") ? WORKER : NAME);
            names.add(placeholder.group(1));
            from = placeholder.end();
        }
        this.pattern = Pattern.compile(
                regex.append(Pattern.quote(template.substring(from))).toString());
    }

    /** Returns the parameter values, or null if the path does not match. */
    public @Nullable Map<String, String> match(String path) {
        Matcher matcher = pattern.matcher(path);
        if (!matcher.matches()) {
            return null;
        }
        Map<String, String> parameters = new HashMap<>();
        for (int i = 0; i < names.size(); i++) {
            parameters.put(names.get(i), matcher.group(i + 1).replaceFirst("%2[Ff]", "/"));
        }
        return parameters;
    }
}
