package org.steelworks.ops.platform.http;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.settings.ServerSettings;

/** Prepares the socket of an HTTP server: its address, its TLS and its parser. */
public final class Listening {
    private Listening() {}

    public static boolean isLoopback(String host) {
        try {
            return InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(
                    "the host " + host + " cannot be resolved: give this machine's name or address", e);
        }
    }

    /**
     * Creates a TLS context from a PKCS12 file.
     *
     * @param setting the name of the file's setting, for error messages
     * @throws IllegalArgumentException if the file cannot be used
     */
    public static SSLContext tls(Path keyStore, Path passwordFile, String setting) {
        try (InputStream in = Files.newInputStream(keyStore)) {
            char[] password = Files.readString(passwordFile).strip().toCharArray();
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(in, password);
            KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
            keys.init(store, password);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), null, null);
            return context;
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    setting + ": the key-store " + keyStore + " cannot be read with the password in '" + passwordFile
                            + "' (" + e + "): check both files",
                    e);
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(setting + " " + keyStore + " holds no usable key", e);
        }
    }

    /** Returns server settings that do not log malformed headers, which may contain a key or token. */
    public static ServerSettings withoutHeaderLogging(ActorSystem<?> system) {
        ServerSettings server = ServerSettings.create(system.classicSystem());
        return server.withParserSettings(server.getParserSettings().withIllegalHeaderWarnings(false));
    }
}
