import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.avro.Conversion;
import org.apache.avro.Conversions;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.generic.GenericFixed;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;

/** Responds to each line of JSON on standard input with one line. avro.ts defines the requests. */
public final class AvroJudge {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final GenericData DATA = new GenericData().setFastReaderEnabled(false);
    private static final GenericData LOGICAL = new GenericData();

    public static void main(String[] none) throws Exception {
        for (Class<?> family : List.of(TimeConversions.class, Conversions.class)) {
            for (Class<?> conversion : family.getClasses()) {
                LOGICAL.addLogicalTypeConversion((Conversion<?>) conversion.getConstructor().newInstance());
            }
        }
        var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = lines.readLine()) != null; ) {
            Object answer;
            try {
                answer = answer(JSON.readTree(line));
            } catch (RuntimeException | IOException | StackOverflowError refusal) {
                answer = Map.of("error", refusal.toString());
            }
            System.out.writeBytes(JSON.writeValueAsBytes(answer));
            System.out.println();
        }
    }

    @SuppressWarnings("deprecation")
    private static Object answer(JsonNode question) throws IOException {
        var parser = new Schema.Parser(NameValidator.STRICT_VALIDATOR);
        List<Schema> references = new ArrayList<>();
        question.path("references").forEach(text -> references.add(parser.parse(text.asText())));
        Schema schema = parser.parse(question.get("text").asText());
        if (question.has("writer")) {
            Schema writer = new Schema.Parser().parse(question.get("writer").asText());
            var result = SchemaCompatibility.checkReaderWriterCompatibility(schema, writer).getResult();
            var problems = result.getIncompatibilities().stream();
            return Map.of("problems", problems.map(found -> List.of(found.getType(), found.getLocation())).toList());
        }
        if (!question.has("bytes")) {
            return Map.of("stored", schema.toString(references, false), "resolved", schema.toString());
        }
        BinaryDecoder decoder = DecoderFactory.get().binaryDecoder(question.get("bytes").binaryValue(), null);
        Object datum = new GenericDatumReader<>(schema, schema, DATA).read(null, decoder);
        if (!decoder.isEnd()) throw new IOException("bytes are left over");
        if (question.has("isDefault")) {
            Object fallback = DATA.getDefaultValue(schema.getField("a"));
            return Map.of("isDefault", DATA.toString(fallback).equals(DATA.toString(((GenericRecord) datum).get("a"))));
        }
        var bytes = new ByteArrayOutputStream();
        // This encoder writes several blocks with their sizes, which ottla's never does.
        BinaryEncoder encoder = new EncoderFactory().configureBlockSize(64).blockingBinaryEncoder(bytes, null);
        new GenericDatumWriter<>(schema, DATA).write(datum, encoder);
        encoder.flush();
        return Map.of("json", JSON.writeValueAsString(shown(schema, datum)), "bytes", bytes.toByteArray());
    }

    /** The datum in the form that docs/reference/schema-registry.md describes. */
    private static Object shown(Schema schema, Object datum) {
        if (schema.isUnion()) return shown(schema.getTypes().get(DATA.resolveUnion(schema, datum)), datum);
        if (schema.getLogicalType() != null) return shownLogical(schema, datum);
        Map<String, Object> members = new LinkedHashMap<>();
        if (datum instanceof GenericRecord record) {
            schema.getFields().forEach(field -> members.put(field.name(), shown(field.schema(), record.get(field.pos()))));
        } else if (datum instanceof Map<?, ?> map) {
            map.forEach((key, value) -> members.put(key.toString(), shown(schema.getValueType(), value)));
        } else if (datum instanceof List<?> list) {
            return list.stream().map(item -> shown(schema.getElementType(), item)).toList();
        } else if (datum instanceof GenericFixed fixed) {
            members.put("$base64", fixed.bytes());
        } else if (datum instanceof ByteBuffer bytes) {
            members.put("$base64", bytes);
        } else {
            return datum == null || datum instanceof Number || datum instanceof Boolean ? datum : datum.toString();
        }
        return members;
    }

    private static Object shownLogical(Schema schema, Object datum) {
        var type = schema.getLogicalType();
        if (type.getName().equals("duration")) {
            var parts = ByteBuffer.wrap(((GenericFixed) datum).bytes()).order(ByteOrder.LITTLE_ENDIAN);
            Map<String, Long> members = new LinkedHashMap<>();
            for (String key : List.of("months", "days", "milliseconds")) {
                members.put(key, Integer.toUnsignedLong(parts.getInt()));
            }
            return members;
        }
        Object raw = datum instanceof ByteBuffer bytes ? bytes.duplicate() : datum;
        Object value = Conversions.convertToLogicalType(raw, schema, type, LOGICAL.getConversionFor(type));
        int digits = type.getName().endsWith("millis") ? 3 : type.getName().endsWith("micros") ? 6 : 9;
        var time = DateTimeFormatter.ofPattern("HH:mm:ss." + "S".repeat(digits));
        if (value instanceof Instant instant) {
            var utc = instant.atOffset(ZoneOffset.UTC);
            return LocalDate.from(utc) + "T" + time.format(utc) + "Z";
        }
        if (value instanceof LocalDateTime local) return local.toLocalDate() + "T" + time.format(local);
        if (value instanceof LocalTime local) return time.format(local);
        return value instanceof BigDecimal decimal ? decimal.toPlainString() : value.toString();
    }
}
