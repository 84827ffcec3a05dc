package org.steelworks.text.html;

import org.steelworks.text.html.TokenSink.Content;

/**
 * The insertion modes before and after the body, in the head, and in framesets. Each mode's method returns whether the
 * token must be reprocessed.
 */
record DocumentRules(Tree tree, TreeBuilder rules) {

    boolean initial(HtmlToken token) {
        if (token.name().equals(HtmlToken.COMMENT) || (token.isText() && token.isBlank())) {
            return false;
        }
        if (token.isText()) {
            token.text().splitLeadingSpace();
        }
        tree.mode = Mode.BEFORE_HTML;
        return !token.name().equals(HtmlToken.DOCTYPE);
    }

    boolean beforeHtml(HtmlToken token) {
        if (token.isClosing() ? !opensDocument(token) : isIgnoredBeforeHead(token)) {
            return false;
        }
        if (token.name().equals("html") && !token.isClosing()) {
            tree.insert(token);
            tree.mode = Mode.BEFORE_HEAD;
            return false;
        }
        tree.insert("html");
        tree.mode = Mode.BEFORE_HEAD;
        return true;
    }

    boolean beforeHead(HtmlToken token) {
        if (token.isClosing() ? !opensDocument(token) : isIgnoredBeforeHead(token)) {
            return false;
        }
        if (token.name().equals("html") && !token.isClosing()) {
            return rules.inBody(token);
        }
        boolean isHead = token.name().equals("head") && !token.isClosing();
        tree.head = isHead ? tree.insert(token) : tree.insert("head");
        tree.mode = Mode.IN_HEAD;
        return !isHead;
    }

    private static boolean opensDocument(HtmlToken endTag) {
        return switch (endTag.name()) {
            case "br", "html", "head", "body" -> true;
            default -> false;
        };
    }

    /** Also strips the leading whitespace of a text token. */
    private static boolean isIgnoredBeforeHead(HtmlToken token) {
        if (token.isText() && !token.isBlank()) {
            token.text().splitLeadingSpace();
            return false;
        }
        return switch (token.name()) {
            case HtmlToken.TEXT, HtmlToken.COMMENT, HtmlToken.DOCTYPE -> true;
            default -> false;
        };
    }

    boolean inHead(HtmlToken token) {
        return token.isClosing() ? inHeadEnd(token) : inHeadStart(token);
    }

    private boolean inHeadEnd(HtmlToken token) {
        if (opensDocument(token)) {
            return leaveHead() && !token.name().equals("head");
        }
        if (token.name().equals("template") && tree.open.last("template") != null) {
            tree.closeImpliedInTemplate();
            tree.open.popThrough("template");
            tree.formatting.clearToMark();
            tree.templateModes.poll();
            tree.resetMode();
        }
        return false;
    }

    private boolean inHeadStart(HtmlToken token) {
        switch (token.name()) {
            case HtmlToken.TEXT -> {
                return !tree.insertLeadingWhitespace(token) && leaveHead();
            }
            case HtmlToken.COMMENT -> tree.insertComment();
            case HtmlToken.DOCTYPE, "head" -> {}
            case "html" -> {
                return rules.inBody(token);
            }
            case "base", "basefont", "bgsound", "link", "meta" -> tree.insertAndPop(token);
            case "title" -> tree.insertTextElement(token, Content.ESCAPABLE);
            case "noscript" -> {
                tree.insert(token);
                tree.mode = Mode.IN_HEAD_NOSCRIPT;
            }
            case "style", "noframes" -> tree.insertTextElement(token, Content.RAW);
            case "script" -> tree.insertTextElement(token, Content.SCRIPT);
            case "template" -> {
                tree.insert(token);
                tree.formatting.pushMarker();
                tree.framesetAllowed = false;
                tree.mode = Mode.IN_TEMPLATE;
                tree.templateModes.push(Mode.IN_TEMPLATE);
            }
            default -> {
                return leaveHead();
            }
        }
        return false;
    }

    private boolean leaveHead() {
        tree.open.pop();
        tree.mode = Mode.AFTER_HEAD;
        return true;
    }

    boolean inHeadNoscript(HtmlToken token) {
        if (token.isClosing()) {
            return switch (token.name()) {
                case "noscript", "br" -> leaveNoscript() && token.name().equals("br");
                default -> false;
            };
        }
        return switch (token.name()) {
            case HtmlToken.DOCTYPE, "head", "noscript" -> false;
            case "html" -> rules.inBody(token);
            case "basefont", "bgsound", "link", "meta", "noframes", "style", HtmlToken.COMMENT -> inHead(token);
            case HtmlToken.TEXT -> token.isBlank() ? inHead(token) : leaveNoscript();
            default -> leaveNoscript();
        };
    }

    private boolean leaveNoscript() {
        tree.open.pop();
        tree.mode = Mode.IN_HEAD;
        return true;
    }

    boolean afterHead(HtmlToken token) {
        if (token.isClosing()) {
            return switch (token.name()) {
                case "br", "html", "body" -> openBody();
                case "template" -> inHead(token);
                default -> false;
            };
        }
        switch (token.name()) {
            case HtmlToken.TEXT -> {
                return !tree.insertLeadingWhitespace(token) && openBody();
            }
            case HtmlToken.COMMENT -> tree.insertComment();
            case HtmlToken.DOCTYPE, "head" -> {}
            case "html" -> {
                return rules.inBody(token);
            }
            case "body" -> {
                tree.insertBody(token);
                tree.framesetAllowed = false;
                tree.mode = Mode.IN_BODY;
            }
            case "frameset" -> {
                tree.insert(token);
                tree.mode = Mode.IN_FRAMESET;
            }
            case "base", "basefont", "bgsound", "link", "meta", "noframes", "script", "style", "template", "title" -> {
                boolean reopens = tree.head.index == Element.CLOSED;
                if (reopens) {
                    tree.open.push(tree.head);
                }
                inHead(token);
                if (reopens) {
                    tree.open.remove(tree.head);
                }
            }
            default -> {
                return openBody();
            }
        }
        return false;
    }

    private boolean openBody() {
        tree.insertBody(null);
        tree.mode = Mode.IN_BODY;
        return true;
    }

    /** The insertion mode inside a text-only element. */
    boolean text(HtmlToken token) {
        if (token.isClosing() || token.name().equals(HtmlToken.END)) {
            tree.open.pop();
            tree.mode = tree.originalMode;
            return !token.isClosing();
        }
        if (token.isText()) {
            tree.insertText(token.text());
        }
        return false;
    }

    boolean afterBody(HtmlToken token) {
        if (token.isClosing() && token.name().equals("html")) {
            tree.mode = Mode.AFTER_AFTER_BODY;
            return false;
        }
        return handleAfterBody(token);
    }

    boolean afterAfterBody(HtmlToken token) {
        return handleAfterBody(token);
    }

    private boolean handleAfterBody(HtmlToken token) {
        if (token.isClosing()) {
            return reopenBody();
        }
        return switch (token.name()) {
            case HtmlToken.COMMENT, HtmlToken.DOCTYPE, HtmlToken.END -> false;
            case "html" -> rules.inBody(token);
            case HtmlToken.TEXT -> token.isBlank() ? rules.inBody(token) : reopenBody();
            default -> reopenBody();
        };
    }

    private boolean reopenBody() {
        tree.mode = Mode.IN_BODY;
        return true;
    }

    boolean inFrameset(HtmlToken token) {
        if (token.isClosing()) {
            if (token.name().equals("frameset")) {
                tree.open.pop();
                if (!tree.currentIs("frameset")) {
                    tree.mode = Mode.AFTER_FRAMESET;
                }
            }
            return false;
        }
        switch (token.name()) {
            case "frameset" -> tree.insert(token);
            case "frame" -> tree.insertAndPop(token);
            default -> {
                return handleAfterFrameset(token);
            }
        }
        return false;
    }

    boolean afterFrameset(HtmlToken token) {
        if (token.isClosing()) {
            if (token.name().equals("html")) {
                tree.mode = Mode.AFTER_AFTER_FRAMESET;
            }
            return false;
        }
        return handleAfterFrameset(token);
    }

    boolean afterAfterFrameset(HtmlToken token) {
        if (token.isClosing()) {
            return false;
        }
        if (token.isText()) {
            TokenText space = token.isBlank() ? token.text() : token.text().splitLeadingSpace();
            return space != null && rules.inBody(HtmlToken.text(space, false, true, false));
        }
        return handleAfterFrameset(token);
    }

    private boolean handleAfterFrameset(HtmlToken token) {
        return switch (token.name()) {
            case "html" -> rules.inBody(token);
            case "noframes" -> inHead(token);
            default -> false;
        };
    }
}
