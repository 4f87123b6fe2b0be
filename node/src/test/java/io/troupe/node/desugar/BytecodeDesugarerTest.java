package io.troupe.node.desugar;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class BytecodeDesugarerTest {
  private final Map<String, byte[]> classes = new HashMap<>();

  BytecodeDesugarerTest() throws IOException {
    for (Class<?> member : DesugarSamples.class.getNestMembers()) {
      String path = pathOf(member.getName());
      try (InputStream in = member.getClassLoader().getResourceAsStream(path)) {
        classes.put(path, Objects.requireNonNull(in).readAllBytes());
      }
    }
    classes.putAll(BytecodeDesugarer.rewrite(classes));
  }

  private static String pathOf(String className) {
    return className.replace('.', '/') + ".class";
  }

  @Test
  void rewrittenClassesComputeWhatTheJvmComputes() throws ReflectiveOperationException {
    ClassLoader rewritten =
        new ClassLoader(ClassLoader.getPlatformClassLoader()) {
          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            byte[] bytes = classes.get(pathOf(name));
            if (bytes == null) {
              throw new ClassNotFoundException(name);
            }
            return defineClass(name, bytes, 0, bytes.length);
          }
        };

    Object samples =
        rewritten.loadClass(DesugarSamples.class.getName()).getConstructor().newInstance();

    assertThat(((Supplier<?>) samples).get()).isEqualTo(new DesugarSamples().get());
  }

  @Test
  void onlyCallsThatBuildTextStayDynamic() {
    Stream<String> left =
        classes.values().stream()
            .flatMap(bytes -> ClassFile.of().parse(bytes).methods().stream())
            .flatMap(method -> method.code().stream())
            .flatMap(code -> code.elementStream())
            .filter(InvokeDynamicInstruction.class::isInstance)
            .map(call -> ((InvokeDynamicInstruction) call).name().stringValue());

    assertThat(left).isSubsetOf("toString", "makeConcatWithConstants");
  }

  @Test
  void aSecondPassChangesNothing() {
    assertThat(BytecodeDesugarer.rewrite(classes)).isEmpty();
  }
}
