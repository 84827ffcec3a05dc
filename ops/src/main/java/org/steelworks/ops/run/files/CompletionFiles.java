package org.steelworks.ops.run.files;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.io.Disk;
import org.steelworks.core.reward.AnsweredPrompt;

/**
 * The answers that a run's model wrote, a file for each step: {@code completions-STEP.jsonl} has a line for each answer, in the order of
 * the samples, whoever wrote it. A file appears when the step's last prompt is answered. They are for people: a disk that refuses them
 * does not hold up the run. One thread.
 */
final class CompletionFiles {
    /** Bytes of all steps together; see {@link KeptCompletions}. */
    static final long LIMIT = 512L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(CompletionFiles.class);
    private static final Pattern NAME = Pattern.compile("completions-([0-9]{1,18})\\.jsonl");
    /** Steps whose answers may be on their way at once: nobody is further ahead of anybody. */
    private static final int UNDER_WAY = 3;

    private final Path dir;
    private final int prompts;
    private final long limit;
    private final NavigableMap<Long, NavigableMap<Long, AnsweredPrompt>> waiting = new TreeMap<>();
    private boolean refused;

    /**
     * @param dir folder of the run
     * @param prompts of a step
     */
    CompletionFiles(Path dir, int prompts) {
        this(dir, prompts, LIMIT);
    }

    CompletionFiles(Path dir, int prompts, long limit) {
        this.dir = dir;
        this.prompts = prompts;
        this.limit = limit;
    }

    /** Name of a step's file. */
    static String name(long step) {
        return "completions-" + step + ".jsonl";
    }

    /** Steps that a run has files of, with their bytes. */
    static NavigableMap<Long, Long> steps(Path dir) throws IOException {
        NavigableMap<Long, Long> steps = new TreeMap<>();
        for (Path file : Disk.list(dir)) {
            Matcher name = NAME.matcher(file.getFileName().toString());
            if (name.matches()) {
                steps.put(Long.parseLong(name.group(1)), Files.size(file));
            }
        }
        return steps;
    }

    /** Takes in a prompt with its answers; the same one may come again. */
    void add(AnsweredPrompt prompt) {
        NavigableMap<Long, AnsweredPrompt> step = waiting.computeIfAbsent(prompt.step(), number -> new TreeMap<>());
        step.put(prompt.sample(), prompt);
        if (step.size() == prompts) {
            write(prompt.step());
        }
        while (waiting.size() > UNDER_WAY) {
            // some of its prompts were lost on their way
            write(waiting.firstKey());
        }
    }

    private void write(long step) {
        StringBuilder lines = new StringBuilder();
        waiting.remove(step).values().forEach(prompt -> lines(prompt, lines));
        try {
            DirectoryStore store = new DirectoryStore(dir);
            new AtomicPublish(store).file("", name(step), lines.toString().getBytes(StandardCharsets.UTF_8));
            for (long dropped : KeptCompletions.dropped(steps(dir), limit)) {
                store.delete(name(dropped));
            }
            refused = false;
        } catch (IOException e) {
            if (!refused) {
                refused = true;
                LOG.warn("the answers of step {} are not kept: {}", step, e.toString());
            }
        }
    }

    private static void lines(AnsweredPrompt prompt, StringBuilder lines) {
        for (int i = 0; i < prompt.answers().size(); i++) {
            AnsweredPrompt.Scored answer = prompt.answers().get(i);
            ObjectNode line = JsonNodeFactory.instance.objectNode();
            line.put("step", prompt.step()).put("sample", prompt.sample()).put("answer", i);
            line.put("prompt", prompt.prompt()).put("completion", answer.text());
            line.put("verdict", answer.verdict().key());
            line.put("reward", answer.reward()).put("advantage", answer.advantage());
            line.put("tokens", answer.tokens());
            lines.append(line).append('\n');
        }
    }

    /**
     * Writes what is there of steps whose other prompts do not come any more.
     *
     * @param done last step that the run has; a later one is answered again
     */
    void close(long done) {
        List.copyOf(waiting.headMap(done, true).keySet()).forEach(this::write);
        waiting.clear();
    }
}
