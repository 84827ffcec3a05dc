package org.steelworks.ops.jobs.prepare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.Materializer;

/**
 * A class loader that hides the configuration of Pekko's cluster modules from a local actor system. An actor system
 * reads every {@code reference.conf} on the class path and builds every serializer in them, which would be a large part
 * of a short preprocessing job's time. Classes are loaded by the parent.
 */
final class LocalPekkoClassLoader extends ClassLoader {
    private static final String SETTINGS = "reference.conf";
    private static final List<Class<?>> MODULES =
            List.of(org.apache.pekko.actor.ActorSystem.class, ActorSystem.class, Materializer.class);

    private final List<URL> settings;

    private LocalPekkoClassLoader(ClassLoader parent, List<URL> settings) {
        super(parent);
        this.settings = settings;
    }

    /** Returns a loader with only the actor and stream settings, or {@code parent} if those modules are not in jars. */
    static ClassLoader of(ClassLoader parent) {
        List<URL> settings =
                MODULES.stream().flatMap(LocalPekkoClassLoader::settingsOf).toList();
        return settings.size() == MODULES.size() ? new LocalPekkoClassLoader(parent, settings) : parent;
    }

    private static Stream<URL> settingsOf(Class<?> module) {
        CodeSource source = module.getProtectionDomain().getCodeSource();
        if (source == null || !source.getLocation().getPath().endsWith(".jar")) {
            return Stream.empty();
        }
        try {
            return Stream.of(new URL("jar:" + source.getLocation() + "!/" + SETTINGS));
        } catch (MalformedURLException e) {
            throw new UncheckedIOException("the location of a jar is not a valid URL: " + source.getLocation(), e);
        }
    }

    @Override
    public Enumeration<URL> getResources(String name) throws IOException {
        return name.equals(SETTINGS) ? Collections.enumeration(new ArrayList<>(settings)) : super.getResources(name);
    }
}
