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

    private static final long MAX_FILE_BYTES = 32L << 20;
    private static final int MAX_BACKUPS = 4;

    private NodeLog() {}

    /**
     * Sends this process's logs to {@code logs/node.log} in the node's folder, which need not exist yet. Commands with
     * an embedded node use this to keep log lines out of their progress output.
     */
    public static void redirectTo(Path nodeFolder) {
        PatternLayoutEncoder text = new PatternLayoutEncoder();
        text.setCharset(StandardCharsets.UTF_8);
        text.setPattern(PATTERN);
        redirectTo(nodeFolder.resolve("logs").resolve("node.log"), text, MAX_FILE_BYTES, 1000);
    }

    /** Sends this process's logs to the file as JSON lines. */
    public static void redirectJsonTo(Path file) {
        redirectTo(file, LogSettings.jsonLines(), MAX_FILE_BYTES, 1000);
    }

    static void redirectTo(Path path, Encoder<ILoggingEvent> encoder, long bytes, long checkIntervalMs) {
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
        NumberedRollingPolicy rollingPolicy = new NumberedRollingPolicy(path, MAX_BACKUPS);
        rollingPolicy.setContext(context);
        rollingPolicy.setParent(file);
        rollingPolicy.start();
        SizeBasedTriggeringPolicy<ILoggingEvent> trigger = new SizeBasedTriggeringPolicy<>();
        trigger.setContext(context);
        trigger.setMaxFileSize(new FileSize(bytes));
        trigger.setCheckIncrement(Duration.buildByMilliseconds(checkIntervalMs));
        trigger.start();
        file.setRollingPolicy(rollingPolicy);
        file.setTriggeringPolicy(trigger);
        file.start();
        root.addAppender(file);
        if (System.getProperty("steel.log.level") == null) {
            context.getLogger("org.steelworks").setLevel(Level.INFO);
        }
    }
}
