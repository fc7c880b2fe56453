package dev.ottla;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The broker's messages use the names of Node.js. Java has the same ones, but its options are methods of other classes.
 * The patterns need a space, which the name of a topic cannot have, and quoted keys and values stay as they are.
 */
final class Wording {
    /** The broker truncates a long value, so a quotation also ends with its line. */
    private static final String QUOTED = "(?<!\\w)(['\"`])(?:\\\\.|(?!\\1).)*+\\1?";

    private static final String IDLE_OPTION = "the option (ignoreGroups|ignoreTopics|allowNoInput)\\b";
    private static final String MEMBERS = "\\{ members: (\\d+) }(?=\\) timed out)";
    private static final String GROUPS_LINE = "(?<=\n  )groups: \\[(.*)]";
    private static final Pattern PARTS = Pattern.compile(String.join("|", QUOTED, IDLE_OPTION, MEMBERS, GROUPS_LINE));

    private Wording() {}

    /** {@code method} is the helper that has failed. */
    static String inJava(String method, String message) {
        String owner = switch (method) {
            case "waitForIdle" -> "new Idle()";
            case "expectMessages", "prepareAssertion" -> "new Where()";
            default -> null;
        };
        return PARTS.matcher(message).replaceAll(part -> {
            String option = part.group(2);
            String members = part.group(3);
            String groups = part.group(4);
            if (members != null) return members;
            if (groups != null && owner != null) return Matcher.quoteReplacement(formatGroups(owner, groups));
            if (option == null || owner == null) return Matcher.quoteReplacement(part.group());
            return owner + "." + option + (option.equals("allowNoInput") ? "()" : "(...)");
        });
    }

    private static String formatGroups(String owner, String singleQuotedNames) {
        String names = singleQuotedNames.replaceAll("'((?:\\\\.|[^'])*+)'", "\"$1\"");
        String call = owner + ".groups(" + names + ")";
        return names.isEmpty() ? call : call + " // or in the annotation: groups = {" + names + "}";
    }
}
