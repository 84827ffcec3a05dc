package org.steelworks.ops.node.access;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.run.inputs.Input;
import org.steelworks.ops.run.inputs.InputCheck;

/**
 * Checks the inputs that a restored run's files reference. Data that was added to the run is not among the job's listed
 * inputs, so the read roots and S3 prefixes are also allowed.
 */
record RestoredAccess(ApprovedInputsCheck job, List<S3Url> prefixes) implements InputCheck {
    @Override
    public void require(Input input) {
        if (input instanceof Input.Read read) {
            Optional<HubName> model = HubName.ofSnapshot(read.path()).filter(name -> Files.notExists(read.path()));
            Optional<S3Url> url = S3Cache.fromEnvironment().url(read.path());
            if (url.isPresent()) {
                require(new Input.S3Location(read.key(), url.get(), false));
            } else if (model.isPresent()) {
                // This is a path in the previous machine's hub cache, so check it as a hub model.
                job.require(new Input.HubModel(read.key(), model.get()));
            } else if (!job.links().allows(read.path())) {
                throw refused(input, read.path(), AccessSettings.READ_ROOTS);
            }
        } else if (input instanceof Input.S3Location stored && !stored.writes()) {
            if (prefixes.stream().noneMatch(prefix -> prefix.contains(stored.url()))) {
                throw refused(input, stored.url(), AccessSettings.S3_READ_PREFIXES);
            }
        } else {
            job.require(input);
        }
    }

    private static AccessRefused refused(Input input, Object location, String setting) {
        return new AccessRefused(
                AccessRefused.Kind.FORBIDDEN,
                input.key() + ": the run in the mirror uses " + location
                        + ", which this job may not read: ask an administrator to add it to " + setting,
                "Then resume the job");
    }

    @Override
    public boolean mayProbe(Path path) {
        return job.links().allows(path);
    }

    /** Ignores a missing file. The job itself reports the error if it needs the file. */
    @Override
    public void missing(String key, Path path) {}
}
