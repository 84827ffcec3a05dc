package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.gguf.GgufType;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobView;
import org.steelworks.core.tensor.DType;
import org.steelworks.ops.node.status.ClusterStateSource;
import org.steelworks.ops.platform.http.Responses;
import org.steelworks.ops.run.export.ExportDetails;
import org.steelworks.ops.transfer.download.DownloadProtocol;
import org.steelworks.ops.transfer.download.DownloadProtocol.Answer;
import org.steelworks.ops.transfer.download.DownloadProtocol.Block;
import org.steelworks.ops.transfer.download.DownloadProtocol.Form;
import org.steelworks.ops.transfer.download.DownloadProtocol.Gguf;
import org.steelworks.ops.transfer.download.DownloadProtocol.Opened;
import org.steelworks.ops.transfer.download.DownloadProtocol.Pending;
import org.steelworks.ops.transfer.download.DownloadProtocol.Refused;

/** Streams a job's model or results as a tar archive, to the job's owner and to operators. */
public final class DownloadRoute {
    /** Tells a client that its choice of a form was not ignored, as an earlier release does. */
    public static final String FORM_HEADER = "X-Archive-Form";

    private static final Logger LOG = LoggerFactory.getLogger(DownloadRoute.class);
    private static final int BLOCK_BYTES = DownloadProtocol.BLOCK_BYTES;
    private static final int PREFETCH_BLOCKS = 4;
    private static final int MAX_STREAMS = 16;
    private static final int MAX_NOTES = 30;
    private static final int MAX_NOTE_CHARS = 600;
    private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(8);
    private static final long FIRST_BLOCK_TIMEOUT_S = 3;
    /** The timeout for reading a block. When it expires, the connection is closed and the client resumes. */
    private static final Duration BLOCK_TIMEOUT = Duration.ofSeconds(30);

    private final ActorSystem<?> system;
    private final JobClient jobs;
    private final ActorRef<DownloadProtocol.Command> host;
    private final AtomicInteger activeStreams = new AtomicInteger();

    /** @param checksums whether each block is followed by its checksum */
    private record Query(
            String name, DType dtype, String version, Long step, Form form, long offset, boolean checksums) {
        static Query of(Call call) {
            String name = call.query().getOrDefault("name", call.job().value());
            String version = call.query().get("version");
            long offset = call.longQueryParameter("offset", 0, 0, Long.MAX_VALUE);
            if (!name.matches("\\P{Cntrl}{1,255}")) {
                throw invalid("name", "Give one line of 1 to 255 characters");
            }
            if (offset % BLOCK_BYTES != 0 || (offset > 0 && version == null)) {
                throw JsonBody.malformed(
                        "a download cannot resume at offset " + offset,
                        "Give a multiple of " + BLOCK_BYTES + ", and the version from the header X-Archive-Version");
            }
            Form form = form(call);
            DType dtype = form.gguf() != null
                    ? DType.F32
                    : ExportDetails.dtype(typeName(call))
                            .orElseThrow(() -> invalid("dtype", "Give float32 or bfloat16"));
            return new Query(
                    name,
                    dtype,
                    version,
                    call.query().containsKey("step") && !form.best()
                            ? (Long) call.longQueryParameter("step", 0, 0, Long.MAX_VALUE)
                            : null,
                    form,
                    offset,
                    "true".equals(call.query().get("checksums")));
        }

        private static Form form(Call call) {
            String format = call.query().getOrDefault("format", "safetensors");
            String adapter = call.query().getOrDefault("adapter", "false");
            if (!format.matches("safetensors|gguf")) {
                throw invalid("format", "Give safetensors or gguf");
            }
            if (!adapter.matches("true|false")) {
                throw invalid("adapter", "Give true or false");
            }
            boolean isGguf = format.equals("gguf");
            if (isGguf && adapter.equals("true")) {
                throw JsonBody.malformed("a GGUF file holds the merged model", "Leave out the query parameter adapter");
            }
            if (!isGguf && call.query().containsKey("file")) {
                throw invalid("file", "Give it only with format=gguf");
            }
            return new Form(
                    "best".equals(call.query().get("step")),
                    adapter.equals("true"),
                    isGguf ? gguf(call) : null,
                    "true".equals(call.query().get("allow_doubtful")));
        }

        private static Gguf gguf(Call call) {
            String file = call.query().getOrDefault("file", call.job() + ".gguf");
            if (!file.matches("(?!\\.{1,2}$)[^/\\\\\\p{Cntrl}]{1,255}")) {
                throw invalid("file", "Give a file name of 1 to 255 characters, without a slash or backslash");
            }
            return new Gguf(
                    GgufType.of(typeName(call))
                            .orElseThrow(() -> invalid("dtype", "For GGUF, give f32, f16, bf16, q8_0 or q4_k_m")),
                    file);
        }

        private static String typeName(Call call) {
            return call.query().getOrDefault("dtype", "float32");
        }

        private static RuntimeException invalid(String parameter, String hint) {
            return JsonBody.malformed("the query parameter " + parameter + " is invalid", hint);
        }

        /** The value of {@link #FORM_HEADER}. */
        String formName() {
            return form.gguf() != null ? "gguf" : form.adapter() ? "adapter" : "default";
        }
    }

    public DownloadRoute(
            ActorSystem<?> system,
            ActorRef<JobScheduler.Command> scheduler,
            ClusterStateSource state,
            ActorRef<DownloadProtocol.Command> host) {
        this.system = system;
        this.jobs = new JobClient(scheduler, system, state);
        this.host = host;
    }

    /** Returns the API route and the dashboard route, which renders errors as an HTML page. */
    public List<Endpoint> endpoints() {
        return List.of(
                Endpoint.get("/api/v1/jobs/{id}/download", Role.SUBMITTER, this::download),
                Endpoint.get("/ui/runs/{id}/download", Role.SUBMITTER, this::download));
    }

    private CompletionStage<HttpResponse> download(Call call) {
        Query query = Query.of(call);
        return jobs.job(call.job())
                .thenCompose(job -> open(AccessGuard.requireOwnerOrOperator(job, call.principal()), query))
                .thenCompose(answer -> answer instanceof Opened archive
                        ? begin(call, query, archive)
                        : CompletableFuture.completedFuture(pendingOrError(answer)));
    }

    private CompletionStage<Answer> open(JobView job, Query query) {
        if (query.step() != null && !job.trains()) {
            throw JsonBody.malformed(
                    "job " + job.id() + " is of kind " + job.kind() + " and has no checkpoints", "Give no step");
        }
        if (query.form().hasChoices() && !job.trains()) {
            throw JsonBody.malformed(
                    "job " + job.id() + " is of kind " + job.kind()
                            + ", and only a training job has a best step, an adapter or a GGUF file",
                    "Download it without these choices, or name a training job");
        }
        if (activeStreams.get() >= MAX_STREAMS) {
            return CompletableFuture.completedFuture(
                    new Pending("this node is busy with " + MAX_STREAMS + " other downloads"));
        }
        return AskPattern.ask(
                host,
                replyTo -> new DownloadProtocol.Open(
                        job, query.name(), query.dtype(), query.version(), query.step(), query.form(), replyTo),
                OPEN_TIMEOUT,
                system.scheduler());
    }

    private CompletionStage<Answer> read(Opened archive, long offset) {
        return AskPattern.ask(
                host,
                replyTo -> new DownloadProtocol.Read(archive.version(), offset, replyTo),
                BLOCK_TIMEOUT,
                system.scheduler());
    }

    /**
     * Reads the first block before sending the HTTP status, so that a client that resumes a broken transfer receives
     * the cause as an error response.
     */
    private CompletionStage<HttpResponse> begin(Call call, Query query, Opened archive) {
        if (query.step() != null && !DownloadProtocol.hasModelOfStep(archive, query.step())) {
            throw ErrorCode.NOT_DOWNLOADABLE.exception(
                    "the control node that runs the jobs has an earlier release, which serves only the newest checkpoint",
                    "Upgrade that node, or give no step");
        }
        if (query.form().hasChoices() && !archive.followsForm()) {
            throw ErrorCode.NOT_DOWNLOADABLE.exception(
                    "the control node that runs the jobs has an earlier release, which serves no best step, adapter or GGUF file",
                    "Upgrade that node, or download without these choices");
        }
        if (query.offset() >= archive.bytes()) {
            throw JsonBody.malformed("the archive has only " + archive.bytes() + " bytes", "Give a smaller offset");
        }
        return read(archive, query.offset())
                .toCompletableFuture()
                .completeOnTimeout(
                        new Pending("the cluster is reading the files"), FIRST_BLOCK_TIMEOUT_S, TimeUnit.SECONDS)
                .thenApply(answer ->
                        answer instanceof Block first ? stream(call, query, archive, first) : pendingOrError(answer));
    }

    private HttpResponse stream(Call call, Query query, Opened archive, Block first) {
        LOG.info(
                "job {} is downloaded by {} from byte {} ({})",
                call.job(),
                call.principal().name(),
                query.offset(),
                call.requestId());
        long remainingBytes = archive.bytes() - query.offset();
        long blocks = (remainingBytes + BLOCK_BYTES - 1) / BLOCK_BYTES;
        Source<ByteString, ?> body = Source.fromIterator(
                        () -> LongStream.range(1, blocks).iterator())
                .mapAsync(PREFETCH_BLOCKS, index -> read(archive, query.offset() + index * BLOCK_BYTES))
                .map(DownloadRoute::block)
                .prepend(Source.single(first))
                .mapConcat(block -> bytes(block, query.checksums()))
                .watchTermination((_, ended) -> {
                    activeStreams.incrementAndGet();
                    return ended.whenComplete((done, failure) -> activeStreams.decrementAndGet());
                });
        ContentType type = query.checksums()
                ? ContentTypes.APPLICATION_OCTET_STREAM
                : MediaTypes.APPLICATION_X_TAR.toContentType();
        HttpResponse response = HttpResponse.create()
                .withEntity(HttpEntities.create(
                        type, remainingBytes + (query.checksums() ? blocks * Digest128.BYTES * 2 : 0), body))
                .addHeader(RawHeader.create("Cache-Control", "no-store"))
                .addHeader(RawHeader.create(
                        "Content-Disposition",
                        "attachment; filename=\"" + call.job() + (query.step() == null ? "" : "-step-" + query.step())
                                + ".tar\""))
                .addHeader(RawHeader.create(FORM_HEADER, query.formName()))
                .addHeader(RawHeader.create("X-Archive-Version", archive.version()))
                .addHeader(RawHeader.create("X-Archive-Bytes", Long.toString(archive.bytes())));
        for (String note : archive.notes().stream().limit(MAX_NOTES).toList()) {
            String truncatedNote = note.substring(0, Math.min(note.length(), MAX_NOTE_CHARS));
            response = response.addHeader(
                    RawHeader.create("X-Archive-Note", URLEncoder.encode(truncatedNote, StandardCharsets.UTF_8)));
        }
        return response;
    }

    private static Block block(Answer answer) {
        if (answer instanceof Block block) {
            return block;
        }
        throw new IllegalStateException("a download was interrupted: " + answer);
    }

    private static List<ByteString> bytes(Block block, boolean checksums) {
        ByteString bytes = ByteString.fromArrayUnsafe(block.bytes());
        return checksums ? List.of(bytes, ByteString.fromString(block.checksum())) : List.of(bytes);
    }

    private static HttpResponse pendingOrError(Answer answer) {
        if (answer instanceof Refused refused) {
            ErrorCode code = switch (refused.cause()) {
                case NOTHING_YET -> ErrorCode.NOTHING_TO_DOWNLOAD;
                case UNREADABLE -> ErrorCode.NOT_DOWNLOADABLE;
                case CHANGED -> ErrorCode.DOWNLOAD_CHANGED;
            };
            throw code.exception(refused.reason(), refused.hint());
        }
        // Refresh makes a browser repeat the request
        return Responses.json(202, JsonNodeFactory.instance.objectNode().put("reason", ((Pending) answer).reason()))
                .addHeader(RawHeader.create("Retry-After", "1"))
                .addHeader(RawHeader.create("Refresh", "1"));
    }
}
