package org.steelworks.ops.node.dashboard.job;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.device.Trust;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.ops.node.dashboard.experiment.ChartPanels;
import org.steelworks.ops.node.dashboard.page.Page;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.run.files.AuditFile;

/** A run's checkpoints, newest first, each with its validation, its trust, its download and the command that forks it. */
record CheckpointsSection(Html html, Words words) {
    private static final String ID = "checkpoints";
    private static final int ROWS = 10;
    private static final int VALIDATION_COLUMN = 3;

    /**
     * Blocks on disk I/O.
     *
     * @param recipe the values of the job's recipe
     */
    void render(ChartPanels.Run curves, Map<String, String> recipe, PageRequest request) {
        JobView job = curves.job();
        Sections sections = new Sections(html, words);
        sections.open(ID, words.translate("checkpoints.title"));
        Path run = Path.of(job.dir());
        String configured = recipe.getOrDefault("checkpoint.dir", "null");
        Path folder = run.resolve(configured.equals("null") ? CheckpointLocation.FOLDER : configured)
                .normalize();
        try {
            List<Long> steps = Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS)
                    ? List.copyOf(new CheckpointCatalog(new DirectoryStore(folder))
                            .publishedSteps()
                            .descendingSet())
                    : List.of();
            Page<Long> page = Page.of(steps, request.page(ID), ROWS);
            boolean downloadable = folder.startsWith(run) && DownloadButton.isAllowed(job, request.permissions());
            if (downloadable && !steps.isEmpty()) {
                DownloadButton.renderForms(html, words, curves, recipe);
            }
            table(curves, page.rows(), AuditFile.read(run), downloadable);
            sections.renderPagination(page, ID, ID, request);
        } catch (IOException e) {
            html.element("p", e.getMessage(), "class", "reason bad");
        }
        html.close("section");
    }

    /** The scheduler may learn of a faulty device before the run's own record does. */
    private static Trust trustAt(long step, JobView job, AuditRecord audits) {
        if (job.isDoubtful() && step > job.trust().lastGoodStep()) {
            return job.trust();
        }
        Trust stored = audits.trustAt(step);
        boolean revoked = job.isRevoked()
                && job.trust()
                        .revokedSteps()
                        .filter(steps -> step < steps.from())
                        .isEmpty();
        return revoked && !stored.isMarked() ? job.trust() : stored;
    }

    /** @param downloadable a download reads only the job's folder, and needs a permission */
    private void table(ChartPanels.Run curves, List<Long> steps, AuditRecord audits, boolean downloadable)
            throws IOException {
        JobView job = curves.job();
        Optional<String> validation = curves.validation();
        List<String> headings = new ArrayList<>(List.of(
                "#" + words.translate("col.step"),
                words.translate("checkpoints.trust"),
                "!" + words.translate("col.reason"),
                words.translate("checkpoints.model"),
                words.translate("checkpoints.fork")));
        validation.ifPresent(name -> headings.add(VALIDATION_COLUMN, "#" + words.metric(name)));
        Table table =
                new Table(html, words.translate("checkpoints.title"), headings, words.translate("checkpoints.none"));
        for (long step : steps) {
            Trust trust = trustAt(step, job, audits);
            String url =
                    DownloadButton.path(job) + "?step=" + step + (trust.isDoubtful() ? "&allow_doubtful=true" : "");
            List<String> cells = new ArrayList<>(List.of(
                    "#" + Words.count(step),
                    words.badge(trust.state()),
                    words.reason(trust.reason()),
                    downloadable
                            ? new Html()
                                    .element("a", words.translate("checkpoints.download"), "href", url)
                                    .toString()
                            : "–",
                    new Html()
                            .element("code", "steel fork " + job.id() + " --at " + step, "class", "command")
                            .toString()));
            if (validation.isPresent()) {
                cells.add(VALIDATION_COLUMN, "#" + Words.number(curves.index().valueAt(validation.get(), step), 4));
            }
            table.row(Long.toString(step), cells.toArray(String[]::new));
        }
        table.end();
    }
}
