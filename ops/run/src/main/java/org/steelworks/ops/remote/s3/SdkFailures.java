package org.steelworks.ops.remote.s3;

import java.security.cert.CertificateException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.io.Futures;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.remote.s3.S3Failure.Kind;
import software.amazon.awssdk.awscore.exception.AwsServiceException;

/**
 * Converts AWS SDK exceptions to {@link S3Failure}s. The server's message is never included, because it may echo the
 * request's credentials.
 */
final class SdkFailures {
    static final String CREDENTIALS_HINT =
            "Check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, or AWS_PROFILE";

    private SdkFailures() {}

    static S3Failure of(S3Url url, String server, Exception failure) {
        if (failure instanceof AwsServiceException response) {
            return ofResponse(url, server, response);
        }
        List<Throwable> causes = Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
                .toList();
        if (causes.stream().anyMatch(CertificateException.class::isInstance)) {
            return new S3Failure(
                    Kind.REFUSED,
                    url,
                    "the certificate of " + server + " is not trusted",
                    "Name its certificate authority in AWS_CA_BUNDLE");
        }
        return new S3Failure(
                Kind.UNREACHABLE,
                url,
                "the connection to " + server + " failed ("
                        + ChildProcess.truncate(Futures.message(causes.get(causes.size() - 1))) + ")",
                "Check the network and AWS_ENDPOINT_URL, and try again");
    }

    private static S3Failure ofResponse(S3Url url, String server, AwsServiceException response) {
        int status = response.statusCode();
        String rawCode = response.awsErrorDetails() == null
                ? null
                : response.awsErrorDetails().errorCode();
        String code = rawCode != null && rawCode.matches("[\\w.]{1,64}") ? rawCode : "";
        String statusText = " (" + (status + " " + code).strip() + ")";
        if (status == 501 || code.equals("NotImplemented")) {
            return new S3Failure(
                    Kind.UNSUPPORTED,
                    url,
                    server + " does not implement the request" + statusText,
                    "Check AWS_ENDPOINT_URL, or use another server");
        }
        return switch (code) {
            case "NoSuchBucket" ->
                new S3Failure(
                        Kind.NO_BUCKET,
                        url,
                        server + " has no bucket " + url.bucket(),
                        "Create the bucket, or check its name and AWS_ENDPOINT_URL");
            case "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken" ->
                new S3Failure(
                        Kind.DENIED, url, server + " does not accept the credentials" + statusText, CREDENTIALS_HINT);
            case "RequestTimeTooSkewed" ->
                new S3Failure(
                        Kind.REFUSED, url, "this machine's clock differs from that of " + server, "Set the clock");
            case "AuthorizationHeaderMalformed", "PermanentRedirect" ->
                new S3Failure(Kind.REFUSED, url, "the bucket is in another region" + statusText, "Set AWS_REGION");
            case "InvalidObjectState" ->
                new S3Failure(Kind.REFUSED, url, "the object is archived" + statusText, "Restore it first");
            case "RequestTimeout",
                    "BadDigest",
                    "IncompleteBody",
                    "InternalError",
                    "SlowDown",
                    "ConditionalRequestConflict" -> unavailable(url, server, statusText);
            default ->
                switch (status) {
                    case 401, 403 ->
                        new S3Failure(
                                Kind.DENIED,
                                url,
                                server + " denies access" + statusText,
                                CREDENTIALS_HINT + ", and their permissions for this prefix");
                    case 407 ->
                        new S3Failure(
                                Kind.DENIED,
                                url,
                                "the proxy requires a valid login" + statusText,
                                "Check the user and password in https_proxy or http_proxy");
                    case 404 ->
                        new S3Failure(Kind.NOT_FOUND, url, "there is no such object" + statusText, "Check the URL");
                    case 412, 416 -> S3Failure.changed(url);
                    case 408, 429, 500, 502, 503, 504 -> unavailable(url, server, statusText);
                    default ->
                        new S3Failure(
                                Kind.REFUSED,
                                url,
                                server + " refuses the request" + statusText,
                                "Check AWS_ENDPOINT_URL, and look up that code in the server's documentation");
                };
        };
    }

    private static S3Failure unavailable(S3Url url, String server, String statusText) {
        return new S3Failure(
                Kind.UNREACHABLE,
                url,
                server + " is overloaded or failing" + statusText,
                "Try again later, or raise AWS_MAX_ATTEMPTS");
    }
}
