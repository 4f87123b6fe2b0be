package io.troupe.node.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;

/** Compiles plug-in sources in memory, against this process's class path and the plug-ins' jars. */
final class PluginCompiler {
  private static final List<String> OPTIONS =
      List.of("-proc:none", "-implicit:none", "-g", "-nowarn");

  private PluginCompiler() {}

  /**
   * Returns the classes by binary name.
   *
   * @throws PluginException with each compile error
   */
  static Map<String, CompiledClass> compile(List<Path> sources, List<Path> jars)
      throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    if (compiler == null) {
      throw new PluginException(
          sources.getFirst()
              + ": this Java runtime has no compiler (module jdk.compiler); use a JDK or Troupe's packages, or put the plug-in in a jar");
    }
    DiagnosticCollector<JavaFileObject> diagnostics = new DiagnosticCollector<>();
    StringWriter otherOutput = new StringWriter();
    try (StandardJavaFileManager files =
        compiler.getStandardFileManager(diagnostics, Locale.ROOT, UTF_8)) {
      files.setLocationFromPaths(
          StandardLocation.CLASS_PATH,
          Stream.concat(
                  Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                      .filter(entry -> !entry.isEmpty())
                      .map(Path::of),
                  jars.stream())
              .toList());
      // Otherwise the compiler would prefer sources that it finds on the class path.
      files.setLocationFromPaths(StandardLocation.SOURCE_PATH, List.of());
      InMemoryOutput output = new InMemoryOutput(files, sources);
      boolean succeeded =
          compiler
              .getTask(
                  otherOutput,
                  output,
                  diagnostics,
                  OPTIONS,
                  null,
                  files.getJavaFileObjectsFromPaths(sources))
              .call();
      List<String> errors =
          diagnostics.getDiagnostics().stream()
              .filter(d -> d.getKind() == Diagnostic.Kind.ERROR)
              .map(PluginCompiler::describe)
              .toList();
      if (!errors.isEmpty()) {
        throw new PluginException(errors);
      }
      if (!succeeded) {
        throw new PluginException(
            "the compiler failed: " + otherOutput.toString().lines().findFirst().orElse(""));
      }
      return output.classes;
    }
  }

  private static String describe(Diagnostic<? extends JavaFileObject> error) {
    String message =
        error.getMessage(Locale.ROOT).strip().replaceAll("\\s*\\R\\s*", "; ").replaceAll(" +", " ");
    return error.getSource() == null
        ? message
        : error.getSource().getName() + ":" + Math.max(1, error.getLineNumber()) + ": " + message;
  }

  private static final class InMemoryOutput
      extends ForwardingJavaFileManager<StandardJavaFileManager> {
    final Map<String, CompiledClass> classes = new TreeMap<>();

    /** The compiler resolves paths, but output should have them as the user gave them. */
    private final Map<Path, Path> sourcesByRealPath = new HashMap<>();

    InMemoryOutput(StandardJavaFileManager files, List<Path> sources) throws IOException {
      super(files);
      for (Path source : sources) {
        sourcesByRealPath.put(source.toRealPath(), source);
      }
    }

    @Override
    public JavaFileObject getJavaFileForOutput(
        JavaFileManager.Location location,
        String className,
        JavaFileObject.Kind kind,
        FileObject source)
        throws IOException {
      Path sourceFile =
          Objects.requireNonNull(sourcesByRealPath.get(fileManager.asPath(source).toRealPath()));
      return new SimpleJavaFileObject(URI.create("memory:/plugin.class"), kind) {
        @Override
        public OutputStream openOutputStream() {
          return new ByteArrayOutputStream() {
            @Override
            public void close() {
              classes.put(className, new CompiledClass(sourceFile, toByteArray()));
            }
          };
        }
      };
    }
  }
}
