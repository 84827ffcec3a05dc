package org.steelworks.ops.remote.http;

import java.io.IOException;
import java.io.InputStream;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.steelworks.core.hub.HubException;

/**
 * Creates the connections of every HTTP client except the S3 SDK's. It uses {@link HttpURLConnection}, because Java's
 * newer client has no read timeout within a body and is slow to start. Thread-safe.
 */
public final class HttpConnections {
    private static final int CONNECT_MS = 10_000;

    static {
        // by default Java does not send a proxy's password when it opens a tunnel; curl and Python do
        System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
    }

    private final Map<String, String> environment;
    private final int timeoutMs;
    private final boolean usesBundleVariables;
    private SSLSocketFactory socketFactory;

    /**
     * Uses the proxies and certificate authorities that the environment names.
     *
     * @param idleTimeout how long the server may be silent, or zero for no limit
     */
    public HttpConnections(Map<String, String> environment, Duration idleTimeout) {
        this(environment, idleTimeout, null, true);
    }

    /** @param trust replaces the environment's certificate authorities; null selects Java's default trust store */
    public HttpConnections(Map<String, String> environment, Duration idleTimeout, SSLSocketFactory trust) {
        this(environment, idleTimeout, trust, false);
    }

    private HttpConnections(
            Map<String, String> environment,
            Duration idleTimeout,
            SSLSocketFactory trust,
            boolean usesBundleVariables) {
        this.environment = Map.copyOf(environment);
        this.timeoutMs = (int) idleTimeout.toMillis();
        this.socketFactory = trust;
        this.usesBundleVariables = usesBundleVariables;
    }

    public ProxyChoice proxy(URI address) throws HubException {
        return ProxyChoice.of(environment, address);
    }

    /** Returns a connection that is not yet connected and follows no redirects. */
    public synchronized HttpURLConnection open(URI address) throws IOException {
        ProxyChoice choice = proxy(address);
        boolean usesJavaProperties = choice.proxy().type() == Proxy.Type.DIRECT && !choice.exempt();
        HttpURLConnection connection = (HttpURLConnection)
                (usesJavaProperties
                        ? address.toURL().openConnection()
                        : address.toURL().openConnection(choice.proxy()));
        if (connection instanceof HttpsURLConnection secure) {
            if (socketFactory == null) {
                socketFactory = TrustedCertificates.socketFactory(usesBundleVariables ? environment : Map.of());
            }
            secure.setSSLSocketFactory(socketFactory);
        }
        if (choice.user() != null && choice.proxy().type() == Proxy.Type.HTTP) {
            logIn(connection, choice);
        } else if (choice.user() != null) {
            SocksLogins.add(choice);
        }
        connection.setInstanceFollowRedirects(false);
        connection.setConnectTimeout(Math.min(CONNECT_MS, timeoutMs));
        connection.setReadTimeout(timeoutMs);
        connection.setRequestProperty("User-Agent", "steelworks");
        connection.setRequestProperty("Accept", "*/*");
        connection.setRequestProperty("Accept-Encoding", "identity");
        return connection;
    }

    private static void logIn(HttpURLConnection connection, ProxyChoice proxy) {
        if (connection instanceof HttpsURLConnection) {
            connection.setAuthenticator(new ProxyLogin(
                    new PasswordAuthentication(proxy.user(), proxy.password().toCharArray())));
        } else {
            // A streamed body cannot be sent again after the proxy's challenge.
            byte[] login = (proxy.user() + ":" + proxy.password()).getBytes(StandardCharsets.ISO_8859_1);
            connection.setRequestProperty(
                    "Proxy-Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
        }
    }

    /** Whether a proxy refused to open a tunnel without a valid user and password. */
    public static boolean isProxyLoginFailure(IOException e) {
        return String.valueOf(e.getMessage()).matches("Unable to tunnel.* 407.*");
    }

    /** Announces a request body. Without streaming, the JDK silently repeats a request whose response was lost. */
    public static void streamBody(HttpURLConnection connection, long length) {
        connection.setDoOutput(true);
        connection.setFixedLengthStreamingMode(length);
    }

    /** Waits for the response, and returns its body for any status. */
    public static InputStream body(HttpURLConnection connection) throws IOException {
        InputStream body =
                connection.getResponseCode() < 400 ? connection.getInputStream() : connection.getErrorStream();
        return body == null ? InputStream.nullInputStream() : body;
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
