package org.steelworks.ops.node.http;

/** The API's error codes, with their HTTP status and title. The job scheduler defines its own codes. */
public enum ErrorCode {
    MALFORMED("STEEL-3001", 400, "Malformed request"),
    UNAUTHORISED("STEEL-3002", 401, "Not signed in"),
    FORBIDDEN("STEEL-3003", 403, "Not allowed"),
    NO_SUCH_ROUTE("STEEL-3004", 404, "Nothing here"),
    WRONG_METHOD("STEEL-3005", 405, "Wrong method"),
    TOO_LARGE("STEEL-3006", 413, "Request too large"),
    TOO_SLOW("STEEL-3007", 408, "Request too slow"),
    NO_SUCH_FILE("STEEL-3008", 404, "No such file yet"),
    UNAVAILABLE("STEEL-3009", 503, "Not available now"),
    INTERNAL("STEEL-3010", 500, "Internal error"),
    NO_SUCH_TOKEN("STEEL-3011", 404, "No such token"),
    TOKEN_REFUSED("STEEL-3012", 409, "Token refused"),
    NO_SUCH_WORKER("STEEL-3013", 404, "No such worker or node"),
    WORKER_REFUSED("STEEL-3014", 409, "Workers refuse it"),
    FILES_MISSING("STEEL-3015", 422, "Files of the recipe are missing"),
    NO_SUCH_CHANGE("STEEL-3016", 404, "No such change"),
    NOTHING_TO_DOWNLOAD("STEEL-3025", 409, "Nothing to download"),
    NOT_DOWNLOADABLE("STEEL-3026", 409, "The job's files cannot be downloaded"),
    DOWNLOAD_CHANGED("STEEL-3027", 412, "The download has changed"),
    NO_SUCH_UPLOAD("STEEL-3030", 404, "No such upload"),
    UPLOAD_QUOTA("STEEL-3031", 413, "Upload quota exceeded"),
    DISK_FULL("STEEL-3032", 507, "No space for the upload"),
    WRONG_CONTENT("STEEL-3033", 422, "The content does not match its hash"),
    UPLOAD_CONFLICT("STEEL-3034", 409, "The upload's state forbids it"),
    HISTORY_REFUSED("STEEL-3040", 409, "The run's steps cannot be used like this"),
    NO_SUCH_ALERT("STEEL-3050", 404, "No such alert");

    private final String number;
    private final int status;
    private final String title;

    ErrorCode(String number, int status, String title) {
        this.number = number;
        this.status = status;
        this.title = title;
    }

    /** The code in the form {@code STEEL-nnnn}. */
    public String number() {
        return number;
    }

    /** Creates a problem with this code, a description and a remedy. */
    public Problem problem(String detail, String hint) {
        return new Problem(status, number, title, detail, hint);
    }

    public ProblemException exception(String detail, String hint) {
        return problem(detail, hint).exception();
    }
}
