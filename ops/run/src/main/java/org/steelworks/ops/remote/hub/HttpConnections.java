package org.steelworks.ops.remote.hub;

import java.io.IOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.PasswordAuthentication;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;

/** Creates HTTP connections with the proxy and the certificate authorities that the environment names. Thread-safe. */
public final class HttpConnections {
    private static final int CONNECT_MS = 10_000;

    static {
        // by default Java does not send a proxy's password when it opens a tunnel; curl and Python do
        System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
    }

    private final HubSettings settings;
    private final int timeoutMs;
    private SSLSocketFactory socketFactory;

    public HttpConnections(HubSettings settings, Duration idleTimeout) {
        this.settings = settings;
        this.timeoutMs = (int) idleTimeout.toMillis();
    }

    /** Returns a connection that is not yet connected and follows no redirects. */
    public synchronized HttpURLConnection open(URI address) throws IOException {
        ProxyChoice proxy = ProxyChoice.of(settings, address);
        HttpURLConnection connection = (HttpURLConnection) address.toURL().openConnection(proxy.proxy());
        if (connection instanceof HttpsURLConnection secure) {
            socketFactory = socketFactory == null ? TrustedCertificates.socketFactory(settings) : socketFactory;
            secure.setSSLSocketFactory(socketFactory);
        }
        if (proxy.login() != null) {
            connection.setAuthenticator(new ProxyLogin(proxy.login()));
        }
        connection.setInstanceFollowRedirects(false);
        connection.setConnectTimeout(Math.min(CONNECT_MS, timeoutMs));
        connection.setReadTimeout(timeoutMs);
        connection.setRequestProperty("User-Agent", "steelworks");
        connection.setRequestProperty("Accept", "*/*");
        connection.setRequestProperty("Accept-Encoding", "identity");
        return connection;
    }

    /** The host and port of an address, for messages. */
    public static String host(URI address) {
        return address.getHost() + (address.getPort() < 0 ? "" : ":" + address.getPort());
    }

    /** A short description of a network error. */
    public static String cause(IOException e) {
        if (e instanceof UnknownHostException) {
            return "unknown host";
        }
        if (e instanceof SocketTimeoutException) {
            return "timed out";
        }
        return e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
    }

    /** Gives the credentials to a proxy only, and only once, so that a wrong password locks no account. */
    private static final class ProxyLogin extends Authenticator {
        private PasswordAuthentication login;

        ProxyLogin(PasswordAuthentication login) {
            this.login = login;
        }

        @Override
        protected PasswordAuthentication getPasswordAuthentication() {
            if (getRequestorType() != RequestorType.PROXY) {
                return null;
            }
            PasswordAuthentication once = login;
            login = null;
            return once;
        }
    }
}
