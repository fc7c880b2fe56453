import com.sun.source.tree.*;
import com.sun.source.util.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.*;
import java.util.regex.Pattern;
import javax.lang.model.element.Modifier;
import javax.tools.ToolProvider;

/**
 * Prints the public and protected declarations of the sources in a directory. It only parses and quotes them, so it
 * needs no dependencies, and all JDKs print the same.
 */
public record JavaReport(CompilationUnitTree unit, String source, SourcePositions positions) {
    public static void main(String[] arguments) throws Exception {
        var compiler = ToolProvider.getSystemJavaCompiler();
        try (var files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8);
                var all = Files.walk(Path.of(arguments[0]))) {
            var paths = all.filter(path -> path.toString().endsWith(".java")).sorted().toArray(Path[]::new);
            var task = (JavacTask) compiler.getTask(null, files, null, null, null, files.getJavaFileObjects(paths));
            for (var unit : task.parse()) {
                String source = unit.getSourceFile().getCharContent(false).toString();
                new JavaReport(unit, source, Trees.instance(task).getSourcePositions()).print();
            }
        }
    }

    private void print() {
        for (var tree : unit.getTypeDecls()) {
            if (!(tree instanceof ClassTree type) || !isVisible(type.getModifiers(), false)) continue;
            String declaration = declaration(type);
            var text = new StringBuilder("## " + unit.getPackageName() + "." + type.getSimpleName() + "\n\n");
            for (var imported : unit.getImports()) {
                String name = ((MemberSelectTree) imported.getQualifiedIdentifier()).getIdentifier().toString();
                boolean isUsed = Pattern.compile("\\b" + Pattern.quote(name) + "\\b").matcher(declaration).find();
                if (isUsed) text.append(quote(start(imported), end(imported))).append('\n');
            }
            System.out.writeBytes((text + declaration + "\n\n").getBytes(StandardCharsets.UTF_8));
        }
    }

    private String declaration(ClassTree type) {
        boolean inInterface = type.getKind() == Tree.Kind.INTERFACE || type.getKind() == Tree.Kind.ANNOTATION_TYPE;
        boolean hasDefaultConstructor = type.getKind() == Tree.Kind.CLASS;
        var members = new ArrayList<String>();
        for (var member : type.getMembers()) {
            if (member instanceof ClassTree inner && isVisible(inner.getModifiers(), inInterface)) {
                members.add(declaration(inner));
            } else if (member instanceof VariableTree field && isVisible(field.getModifiers(), inInterface)) {
                members.add(quote(start(field), end(field)));
            } else if (member instanceof MethodTree method) {
                if (method.getReturnType() == null) hasDefaultConstructor = false;
                if (isVisible(method.getModifiers(), inInterface)) members.add(signature(method));
            }
        }
        if (hasDefaultConstructor) members.add("public " + type.getSimpleName() + "();");
        // The annotations can contain braces too.
        int body = source.indexOf('{', Math.max(start(type), end(type.getModifiers())));
        String lines = members.isEmpty() ? "" : "\n" + String.join("\n", members).indent(4);
        return quote(start(type), body) + " {" + lines + "}";
    }

    /** For an element of an annotation, this includes the default. */
    private String signature(MethodTree method) {
        if (method.getBody() == null) return quote(start(method), end(method));
        return quote(start(method), start(method.getBody())) + ";";
    }

    private static boolean isVisible(ModifiersTree modifiers, boolean inInterface) {
        var flags = modifiers.getFlags();
        if (inInterface) return !flags.contains(Modifier.PRIVATE);
        return flags.contains(Modifier.PUBLIC) || flags.contains(Modifier.PROTECTED);
    }

    private String quote(int start, int end) {
        return source.substring(start, end).replaceAll("\\s+", " ").replace("( ", "(").replace("@Override ", "").strip();
    }

    private int start(Tree tree) { return (int) positions.getStartPosition(unit, tree); }

    private int end(Tree tree) { return (int) positions.getEndPosition(unit, tree); }
}
