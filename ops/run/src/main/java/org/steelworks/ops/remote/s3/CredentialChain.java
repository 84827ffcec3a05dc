package org.steelworks.ops.remote.s3;

import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.io.Futures;
import org.steelworks.core.s3.S3Url;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.profiles.ProfileFileSupplier;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.utils.SdkAutoCloseable;
import software.amazon.awssdk.utils.SystemSetting;

/**
 * Asks the SDK's credential providers in the SDK's order. The SDK's own chain discards their exceptions, so it cannot
 * tell a network failure from missing credentials. Thread-safe.
 */
final class CredentialChain implements AwsCredentialsProvider, AutoCloseable {
    /** No provider gave credentials. The message quotes no response, because that may contain a secret. */
    static final class Unavailable extends IOException {
        private final boolean temporary;

        Unavailable(String message, boolean temporary) {
            super(message);
            this.temporary = temporary;
        }

        S3Failure at(S3Url url) {
            return temporary
                    ? new S3Failure(
                            S3Failure.Kind.UNREACHABLE,
                            url,
                            getMessage(),
                            "Check the network and that provider's service, and try again")
                    : new S3Failure(
                            S3Failure.Kind.DENIED,
                            url,
                            getMessage(),
                            SdkFailures.CREDENTIALS_HINT + ", or the machine's role");
        }
    }

    /** @param selected whether the user has configured this provider */
    private record Provider(String name, boolean selected, AwsCredentialsProvider sdk) {}

    private final List<Provider> providers = List.of(
            new Provider("the JVM's system properties", false, SystemPropertyCredentialsProvider.create()),
            new Provider(
                    "the web identity",
                    isSet(SdkSystemSetting.AWS_WEB_IDENTITY_TOKEN_FILE),
                    WebIdentityTokenFileCredentialsProvider.create()),
            new Provider(
                    "the AWS profile",
                    isSet(ProfileFileSystemSetting.AWS_PROFILE),
                    ProfileCredentialsProvider.builder()
                            .profileFile(ProfileFileSupplier.defaultSupplier())
                            .build()),
            new Provider(
                    "the container's role",
                    isSet(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI)
                            || isSet(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI),
                    ContainerCredentialsProvider.builder().build()),
            new Provider(
                    "the instance's role",
                    isSet(SdkSystemSetting.AWS_EC2_METADATA_SERVICE_ENDPOINT),
                    InstanceProfileCredentialsProvider.create()));

    /** The provider that has given credentials, or null. It also renews them, so that the identity does not change. */
    private volatile Provider chosen;

    private static boolean isSet(SystemSetting setting) {
        return setting.getNonDefaultStringValue()
                .filter(value -> !value.isBlank())
                .isPresent();
    }

    /** @throws UncheckedIOException with an {@link Unavailable} as its cause */
    @Override
    public AwsCredentials resolveCredentials() {
        List<String> failures = new ArrayList<>();
        boolean temporary = false;
        for (Provider provider : chosen == null ? providers : List.of(chosen)) {
            try {
                AwsCredentials credentials = provider.sdk().resolveCredentials();
                chosen = provider;
                return credentials;
            } catch (RuntimeException e) {
                Throwable cause = decisiveCause(e);
                // A machine outside a cloud has no metadata service, so silence there is not a network failure.
                boolean contacted = cause instanceof SdkServiceException
                        || (isTemporary(cause) && !(provider.sdk() instanceof InstanceProfileCredentialsProvider));
                if (chosen != null || provider.selected() || contacted) {
                    failures.add(provider.name() + " gave no credentials for S3 (" + describe(cause) + ")");
                    temporary |= isTemporary(cause);
                }
            }
        }
        throw new UncheckedIOException(new Unavailable(
                failures.isEmpty() ? "this machine has no usable credentials for S3" : String.join("; ", failures),
                temporary));
    }

    private static Throwable decisiveCause(Throwable failure) {
        return failure instanceof SdkServiceException || failure instanceof IOException || failure.getCause() == null
                ? failure
                : decisiveCause(failure.getCause());
    }

    private static boolean isTemporary(Throwable cause) {
        if (cause instanceof SdkServiceException response) {
            return response.statusCode() >= 500 || response.isThrottlingException();
        }
        return cause instanceof SocketException
                || cause instanceof InterruptedIOException
                || cause instanceof UnknownHostException
                || cause instanceof EOFException;
    }

    private static String describe(Throwable cause) {
        if (cause instanceof SdkServiceException response) {
            return "status " + response.statusCode();
        }
        if (cause instanceof FileSystemException file) {
            return file.getFile() + " cannot be read";
        }
        return isTemporary(cause) ? Futures.message(cause) : "its settings or its response are missing or invalid";
    }

    @Override
    public void close() {
        for (Provider provider : providers) {
            if (provider.sdk() instanceof SdkAutoCloseable closeable) {
                closeable.close();
            }
        }
    }
}
