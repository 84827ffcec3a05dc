package org.steelworks.ops.node.access;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.RecipeResource;
import org.steelworks.core.reward.EnvironmentUrl;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.node.access.AccessRefused.Kind;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.run.inputs.Input;

/**
 * The permissions of a non-admin token. Use an instance for one request on one thread. Its methods block on the disk
 * and the hub, and throw {@link AccessRefused}.
 */
public final class TokenAccess {
    private final String tokenName;
    private final AccessSettings settings;
    private final HubSettings hub;
    private final ReadAccess reads;
    private final WriteAccess writes;
    /** Not copied to the child process. */
    private final transient ChildTasks tasks;

    private final Set<HubName> publicModels = new HashSet<>();

    TokenAccess(
            String tokenName,
            AccessSettings settings,
            HubSettings hub,
            ReadAccess reads,
            WriteAccess writes,
            ChildTasks tasks) {
        this.tasks = tasks;
        this.tokenName = tokenName;
        this.settings = settings;
        this.hub = hub;
        this.reads = reads;
        this.writes = writes;
    }

    /** The token's read permissions for local paths. */
    public ReadAccess reads() {
        return reads;
    }

    WriteAccess writes() {
        return writes;
    }

    /** The text of a recipe file, if the token may read it and it is a recipe. */
    public String recipeText(Path file) {
        return check(null, new AccessTask.OfFile(file));
    }

    /**
     * Checks everything that a recipe references.
     *
     * @param name the recipe's name in error messages
     * @param folder the folder against which relative paths are resolved
     * @param dir the job's folder, absolute and normalized, or null if the scheduler will choose it
     */
    public AllowedRecipe requireRecipe(String text, String name, Path folder, Path dir) {
        if (dir != null) {
            writes.requireJobFolder(dir);
        }
        return check(dir, new AccessTask.OfRecipe(text, name, folder));
    }

    /** Checks everything that a replay of a run reads. */
    public void requireRun(String key, Path run) {
        check(null, new AccessTask.OfRun(key, run));
    }

    /**
     * Checks everything that {@code key=value} options reference.
     *
     * @param folder the folder against which relative paths are resolved, which the token may read
     */
    public void requireOptions(List<String> options, Path folder) {
        check(null, new AccessTask.OfOptions(options, folder));
    }

    /**
     * Checks a reward command and an environment before their recipe exists, and reports both refusals together. Reads
     * no file.
     *
     * @param command empty for none
     */
    public void requireListed(List<String> command, Optional<String> environment) {
        List<AccessRefused> refusals = new ArrayList<>();
        try {
            if (!command.isEmpty()) {
                requireProgram(new RecipeResource.Program(FixedRecipeKeys.REWARD_COMMAND, command, command));
            }
        } catch (AccessRefused e) {
            refusals.add(e);
        }
        try {
            environment.ifPresent(
                    url -> requireEnvironment(new Input.Environment(FixedRecipeKeys.ENVIRONMENT_URL, url)));
        } catch (AccessRefused e) {
            refusals.add(e);
        }
        if (!refusals.isEmpty()) {
            throw new AccessRefused(
                    Kind.FORBIDDEN,
                    refusals.stream().map(AccessRefused::getMessage).collect(Collectors.joining("; ")),
                    refusals.stream().map(AccessRefused::hint).collect(Collectors.joining(". ")));
        }
    }

    private <T> T check(Path dir, AccessTask.Check<T> check) {
        AccessTask.Result<T> result;
        try {
            result = tasks.run(new AccessTask<>(this, hub, dir, check));
        } catch (IOException e) {
            throw new AccessRefused(Kind.INVALID, e.getMessage(), "Nothing was changed");
        }
        result.hubModels().forEach(model -> requireHubModel(model.key(), model.name()));
        if (result.refusal() != null) {
            throw result.refusal();
        }
        return result.value();
    }

    /** Checks a path of a run's data, which may be the node's copy of a folder in S3. */
    public void requireData(String key, Path path) {
        S3Cache.fromEnvironment()
                .url(path)
                .ifPresentOrElse(
                        url -> requireS3Access(new Input.S3Location(key, url, false)), () -> reads.require(key, path));
    }

    void requireS3Access(Input.S3Location s3Input) {
        List<S3Url> prefixes = s3Input.writes() ? settings.s3WritePrefixes() : settings.s3ReadPrefixes();
        if (prefixes.stream().noneMatch(prefix -> prefix.contains(s3Input.url()))) {
            throw new AccessRefused(
                    Kind.FORBIDDEN,
                    s3Input.key() + ": the token '" + tokenName + "' may not "
                            + (s3Input.writes() ? "write to " : "read ") + s3Input.url(),
                    "Ask an administrator to add the prefix to "
                            + (s3Input.writes() ? AccessSettings.S3_WRITE_PREFIXES : AccessSettings.S3_READ_PREFIXES));
        }
    }

    void requireTracker(Input.Tracker tracker) {
        if (!settings.trackers().contains(tracker.url())) {
            throw new AccessRefused(
                    Kind.FORBIDDEN,
                    tracker.key() + ": the token '" + tokenName + "' may not log to " + tracker.url(),
                    "Remove the key, or ask an administrator to add the URL to " + AccessSettings.TRACKERS);
        }
    }

    void requireEnvironment(Input.Environment environment) {
        if (settings.environments().stream().noneMatch(url -> EnvironmentUrl.isSame(url, environment.url()))) {
            throw new AccessRefused(
                    Kind.FORBIDDEN,
                    environment.key() + ": the token '" + tokenName + "' may not connect to " + environment.url(),
                    "Ask an administrator to add the URL to " + AccessSettings.ENVIRONMENTS);
        }
    }

    void requireProgram(RecipeResource.Program program) {
        if (!settings.rewardCommands().contains(program.rawArguments())
                || !settings.rewardCommands().contains(program.resolvedArguments())) {
            ArrayNode words = JsonNodeFactory.instance.arrayNode();
            program.rawArguments().forEach(words::add);
            throw new AccessRefused(
                    Kind.FORBIDDEN,
                    program.key() + ": the token '" + tokenName + "' may not run " + words,
                    "Use a built-in reward or filter, or ask an administrator to add a command line with absolute paths to "
                            + AccessSettings.REWARD_COMMANDS + ", and then use it word for word");
        }
    }

    /**
     * Requires a hub model to be on the allowlist or public. A cached copy is not sufficient, because the cache may
     * contain private models.
     */
    void requireHubModel(String key, HubName name) {
        if (settings.allowsHubModel(name) || publicModels.contains(name)) {
            return;
        }
        try {
            Hub.requirePublic(hub, name);
            publicModels.add(name);
        } catch (HubException e) {
            throw new AccessRefused(
                    e.isTemporary() ? Kind.UNAVAILABLE : Kind.FORBIDDEN,
                    key + ": the token '" + tokenName + "' may use only public hub " + name.noun() + "s, and " + name
                            + " cannot be confirmed as one: " + e.reason(),
                    (e.isTemporary() ? "Try again in a few minutes" : "Check the name")
                            + ", or ask an administrator to download the " + name.noun() + " and add "
                            + name.repository() + " to "
                            + AccessSettings.HUB_MODELS);
        }
    }
}
