package org.steelworks.ops.cli.console;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.status.NopStatusListener;
import java.nio.charset.StandardCharsets;

/**
 * Configures logging to standard error, as text on a terminal and as JSON lines elsewhere. Uses these system
 * properties:
 *
 * <ul>
 *   <li>{@code steel.log.format}: text or json
 *   <li>{@code steel.log.level}: the level of this project's loggers; libraries log WARN and above
 *   <li>{@code steel.log.frames}: the number of stack frames in text output; 0, which commands use without
 *       {@code --debug}, prints only the causes
 *   <li>{@code steel.log.throwables}: whether JSON lines include stack traces
 *   <li>{@code logback.configurationFile}: a user's configuration, which replaces all of the above
 * </ul>
 *
 * <p>This is code because parsing logback's XML would take a large share of every command's start-up time.
 */
@ConfiguratorRank(ConfiguratorRank.CUSTOM_HIGH_PRIORITY)
public final class LogSettings extends ContextAwareBase implements Configurator {
    private static final String CONFIG_FILE_PROPERTY = "logback.configurationFile";
    private static final String TEXT_PATTERN =
            "%d{HH:mm:ss.SSS} %-5level %logger{0}%replace( %mdc){'^ $', ''} - %msg%n%ex{FRAMES}";

    @Override
    public ExecutionStatus configure(LoggerContext loggerContext) {
        if (System.getProperty(CONFIG_FILE_PROPERTY) != null) {
            return ExecutionStatus.INVOKE_NEXT_IF_ANY;
        }
        loggerContext.getStatusManager().add(new NopStatusListener());
        Logger root = loggerContext.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.WARN);
        root.addAppender(console(loggerContext));
        loggerContext
                .getLogger("org.steelworks")
                .setLevel(Level.toLevel(System.getProperty("steel.log.level"), Level.WARN));
        // The caller reports a failure to bind a port.
        loggerContext.getLogger("org.apache.pekko.io.TcpListener").setLevel(Level.OFF);
        // Connections are expected to close when their process exits.
        loggerContext.getLogger("org.apache.pekko.stream.Materializer").setLevel(Level.ERROR);
        loggerContext.getLogger("org.apache.pekko.remote.artery").setLevel(Level.ERROR);
        // Node and MemberLog log membership changes more clearly.
        loggerContext.getLogger("org.apache.pekko.cluster").setLevel(Level.ERROR);
        loggerContext.addTurboFilter(new PekkoLogFilter());
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    /** Creates a synchronous appender, so that a worker that exits does not lose its last line. */
    private static ConsoleAppender<ILoggingEvent> console(LoggerContext loggerContext) {
        boolean json = isJson();
        ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
        console.setContext(loggerContext);
        console.setName(json ? "json" : "text");
        console.setTarget("System.err");
        console.setEncoder(started(json ? jsonLines() : text(), loggerContext));
        console.start();
        return console;
    }

    static boolean isJson() {
        return "json".equals(System.getProperty("steel.log.format"));
    }

    private static Encoder<ILoggingEvent> text() {
        PatternLayoutEncoder text = new PatternLayoutEncoder();
        text.setCharset(StandardCharsets.UTF_8);
        text.setPattern(TEXT_PATTERN.replace("FRAMES", System.getProperty("steel.log.frames", "12")));
        return text;
    }

    private static Encoder<ILoggingEvent> started(Encoder<ILoggingEvent> encoder, LoggerContext loggerContext) {
        encoder.setContext(loggerContext);
        encoder.start();
        return encoder;
    }

    static Encoder<ILoggingEvent> jsonLines() {
        JsonLines lines = new JsonLines();
        lines.setWithSequenceNumber(false);
        lines.setWithNanoseconds(false);
        lines.setWithContext(false);
        lines.setWithThrowable(Boolean.parseBoolean(System.getProperty("steel.log.throwables", "true")));
        return lines;
    }
}
