package org.steelworks.ops.remote.s3;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.steelworks.core.s3.S3Url;

/** Checks that an S3 listing can be represented as a local folder. */
final class CopyRule {
    /** The object that marks a folder whose upload is unfinished. */
    static final String UPLOAD_MARKER = ".steel-upload";

    private CopyRule() {}

    /**
     * Returns the objects to download as files. Omits the empty placeholder objects that some tools create for folders.
     */
    static List<S3Object> files(S3Url folder, List<S3Object> objects) throws S3Failure {
        if (objects.isEmpty()) {
            throw new S3Failure(
                    S3Failure.Kind.NOT_FOUND,
                    folder,
                    "there is no such object or folder, or it is empty",
                    "Check the URL");
        }
        Set<S3Url> folders = new HashSet<>();
        for (S3Object object : objects) {
            S3Url parent = object.url().parent();
            if (object.url().name().equals(UPLOAD_MARKER)) {
                throw new S3Failure(
                        S3Failure.Kind.REFUSED,
                        parent,
                        "its upload has not finished",
                        "Wait for the steel pack or steel export that writes it, or repeat that command");
            }
            while (folders.add(parent)) {
                parent = parent.parent();
            }
        }
        for (S3Object object : objects) {
            if (object.bytes() > 0 && folders.contains(object.url())) {
                throw new S3Failure(
                        S3Failure.Kind.REFUSED,
                        object.url(),
                        "it is both an object and a folder, which a disk cannot hold",
                        "Rename one of them");
            }
        }
        return objects.stream()
                .filter(object -> !folders.contains(object.url()))
                .toList();
    }
}
