package org.steelworks.ops.cli.console;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.filter.ThresholdFilter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.Duration;
import ch.qos.logback.core.util.FileSize;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.slf4j.LoggerFactory;

/** Redirects a node's logs to size-limited, rotating files. Only errors still go to standard error. */
public final class NodeLog {
    private static final String NAME = "node-file";
    private static final String PATTERN = "%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level %logger{0} - %msg%n%ex";

    private static final long FILE_BYTES = 32L << 20;
    private static final int OLDER_FILES = 4;

    private NodeLog() {}

    /**
     * Sends this process's logs to {@code logs/node.log} in the node's folder, which need not exist yet. Commands with
     * an embedded node use this to keep log lines out of their progress output.
     */
    public static void into(Path nodeFolder) {
        PatternLayoutEncoder text = new PatternLayoutEncoder();
        text.setCharset(StandardCharsets.UTF_8);
        text.setPattern(PATTERN);
        into(nodeFolder.resolve("logs").resolve("node.log"), text, FILE_BYTES, 1000);
    }

    /** Sends this process's logs to the file as JSON lines. */
    public static void linesInto(Path file) {
        into(file, LogSettings.jsonLines(), FILE_BYTES, 1000);
    }

    static void into(Path path, Encoder<ILoggingEvent> encoder, long bytes, long lookMs) {
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        root.detachAppender(NAME);
        root.iteratorForAppenders().forEachRemaining(console -> {
            ThresholdFilter errors = new ThresholdFilter();
            errors.setLevel(Level.ERROR.levelStr);
            errors.start();
            console.addFilter(errors);
        });
        encoder.setContext(context);
        encoder.start();
        RollingFileAppender<ILoggingEvent> file = new RollingFileAppender<>();
        file.setContext(context);
        file.setName(NAME);
        file.setFile(path.toString());
        file.setEncoder(encoder);
        OlderLogs older = new OlderLogs(path, OLDER_FILES);
        older.setContext(context);
        older.setParent(file);
        older.start();
        SizeBasedTriggeringPolicy<ILoggingEvent> full = new SizeBasedTriggeringPolicy<>();
        full.setContext(context);
        full.setMaxFileSize(new FileSize(bytes));
        full.setCheckIncrement(Duration.buildByMilliseconds(lookMs));
        full.start();
        file.setRollingPolicy(older);
        file.setTriggeringPolicy(full);
        file.start();
        root.addAppender(file);
        if (System.getProperty("steel.log.level") == null) {
            context.getLogger("org.steelworks").setLevel(Level.INFO);
        }
    }
}
