package org.steelworks.core.home;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.TextNode;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Answers where a stored path is now. A path keeps its place relative to the innermost of three folders:
 *
 * <ul>
 *   <li>the node's folder;
 *   <li>a folder of jobs elsewhere, if {@code steel.jobs.dir} or the target of the link {@code jobs} has changed;
 *   <li>the {@code --dir} around the node's folder.
 * </ul>
 *
 * An operator may leave files behind in the last two, so such a path stays if only its old place has it. Any other path
 * stays too. Applying a relocation twice changes nothing more. Blocks on the disk.
 */
public final class Relocation {
    private static final Pattern COMMENT_OR_STRING = Pattern.compile("(?m)^#.*|\"(?:[^\"\\\\\n]++|\\\\.)*+\"");

    private record Rule(Path from, Path to, boolean mayStayBehind) {}

    private final List<Rule> rules = new ArrayList<>();

    private Relocation(List<HomePaths> earlier, HomePaths present, boolean anyMayStayBehind) {
        // The present place comes first, because it may be inside an earlier one.
        add(present, present, false);
        earlier.forEach(place -> add(place, present, anyMayStayBehind));
        rules.sort(Comparator.comparingInt(rule -> -rule.from().getNameCount()));
    }

    /** For the paths in a job's record, which refer to one of the {@code earlier} places. */
    public static Relocation ofRecord(List<HomePaths> earlier, HomePaths present) {
        return new Relocation(earlier, present, false);
    }

    /** For the paths in a job's folder. Some may be newer than the move, and name a file of the original on purpose. */
    public static Relocation ofFolder(JobHome home) {
        return new Relocation(home.earlier(), home.base(), true);
    }

    private void add(HomePaths from, HomePaths to, boolean anyMayStayBehind) {
        addNode(from.node(), to.node(), anyMayStayBehind);
        addNode(from.realNode(), to.realNode(), anyMayStayBehind);
        if (!hasDefaultJobs(from) || !hasDefaultJobs(to)) {
            rules.add(new Rule(Path.of(from.jobs()), Path.of(to.jobs()), true));
        }
        if (!from.realJobs().equals(from.realNode() + "/jobs")) {
            rules.add(new Rule(Path.of(from.realJobs()), Path.of(to.realJobs()), true));
        }
    }

    private static boolean hasDefaultJobs(HomePaths place) {
        return place.jobs().equals(place.node() + "/jobs");
    }

    private void addNode(@Nullable String from, @Nullable String to, boolean mayStayBehind) {
        if (from == null || to == null) {
            return;
        }
        Path before = Path.of(from);
        Path now = Path.of(to);
        rules.add(new Rule(before, now, mayStayBehind));
        if (Objects.equals(before.getFileName(), now.getFileName())) {
            rules.add(new Rule(HomePaths.clusterFolder(before), HomePaths.clusterFolder(now), true));
        }
    }

    /** Returns the present place of an absolute path. Other text, such as a URL, is returned as it is. */
    public String path(String stored) {
        Path path;
        try {
            path = Path.of(stored);
        } catch (InvalidPathException e) {
            return stored;
        }
        for (Rule rule : rules) {
            if (path.startsWith(rule.from())) {
                Path inner = rule.from().relativize(path);
                boolean stays = rule.from().equals(rule.to())
                        || (rule.mayStayBehind()
                                && existingNames(rule.from(), inner) > existingNames(rule.to(), inner));
                return stays ? stored : rule.to().resolve(inner).toString();
            }
        }
        return stored;
    }

    /** Counts how much of a path exists, because it may end in a step, as {@code RUN@STEP} does, or in a pattern. */
    private static int existingNames(Path base, Path inner) {
        Path path = Path.of(inner.toString().replaceFirst("@[^/@]*$", ""));
        int count = 0;
        while (count < path.getNameCount() && Files.exists(base.resolve(path.subpath(0, count + 1)))) {
            count++;
        }
        return count;
    }

    /** Relocates each quoted path in JSON or in a resolved recipe. All other characters stay, and so do comment lines. */
    public String text(String stored) {
        return COMMENT_OR_STRING.matcher(stored).replaceAll(match -> Matcher.quoteReplacement(quoted(match.group())));
    }

    private String quoted(String literal) {
        if (!literal.startsWith("\"/")) {
            return literal;
        }
        try {
            String before = JSON.readValue(literal, String.class);
            String now = path(before);
            return now.equals(before) ? literal : TextNode.valueOf(now).toString();
        } catch (JsonProcessingException notWrittenBySteel) {
            return literal;
        }
    }
}
