import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Field;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;

/**
 * Prints a line for each version of each request and response: the API key, the direction, the
 * version and the fields, with tabs between them. It also runs with the clients of Kafka 3.9.
 */
public class Schemas {
    public static void main(String[] args) {
        for (ApiMessageType api : ApiMessageType.values()) {
            printVersions(api, "Request", api.requestSchemas());
            printVersions(api, "Response", api.responseSchemas());
        }
    }

    private static void printVersions(ApiMessageType api, String direction, Schema[] schemas) {
        for (int version = api.lowestSupportedVersion(); version < schemas.length; version++) {
            String fields = String.join(";", formatStruct(schemas[version], "", ""));
            System.out.println(api.apiKey() + "\t" + direction + "\t" + version + "\t" + fields);
        }
    }

    private static List<String> formatStruct(Schema struct, String dots, String prefix) {
        List<String> lines = new ArrayList<>();
        for (BoundField field : struct.fields()) {
            if (field.def.type instanceof TaggedFields taggedFields) {
                readFieldsByTag(taggedFields).forEach((tag, taggedField) -> {
                    String path = prefix + formatName(taggedField) + "@" + tag;
                    lines.addAll(formatField(taggedField.type, dots, path));
                });
            } else {
                lines.addAll(formatField(field.def.type, dots, prefix + formatName(field.def)));
            }
        }
        return lines;
    }

    private static List<String> formatField(Type type, String dots, String path) {
        if (type instanceof Schema struct) return formatStruct(struct, dots, path + "/");
        if (!type.isArray()) {
            // Kafka 3.9 has no separate type for records that may be null.
            String typeName = type.toString().replace("NULLABLE_RECORDS", "RECORDS");
            return List.of(dots + path + " " + typeName);
        }
        Type element = type.arrayElementType().orElseThrow();
        String nullMark = type.isNullable() ? "?" : "";
        List<String> lines = new ArrayList<>();
        if (element instanceof Schema struct) {
            lines.add(dots + path + " []" + nullMark);
            lines.addAll(formatStruct(struct, dots + ".", ""));
        } else {
            lines.add(dots + path + " []" + element + nullMark);
        }
        return lines;
    }

    /** Uses reflection, because Kafka 3.9 has no method that returns these fields. */
    @SuppressWarnings("unchecked")
    private static Map<Integer, Field> readFieldsByTag(TaggedFields taggedFields) {
        try {
            var member = TaggedFields.class.getDeclaredField("fields");
            member.setAccessible(true);
            return new TreeMap<>((Map<Integer, Field>) member.get(taggedFields));
        } catch (ReflectiveOperationException error) {
            throw new IllegalStateException("cannot read the tagged fields", error);
        }
    }

    private static String formatName(Field field) {
        return field.name.replace("_", "").toLowerCase(Locale.ROOT);
    }
}
