package io.troupe.node.plugins;

import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.attribute.LineNumberInfo;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** A class file that was compiled from a plug-in's source. */
record CompiledClass(Path source, byte[] bytes) {
  /** Returns {@code FILE:LINE} of the class's {@code name()} method, or else of its first code. */
  String location() {
    return ClassFile.of().parse(bytes).methods().stream()
        .sorted(Comparator.comparing(method -> !method.methodName().equalsString("name")))
        .flatMap(method -> method.findAttribute(Attributes.code()).stream())
        .flatMap(code -> code.findAttribute(Attributes.lineNumberTable()).stream())
        .flatMap(table -> table.lineNumbers().stream())
        .map(LineNumberInfo::lineNumber)
        .findFirst()
        .map(line -> source + ":" + line)
        .orElse(source.toString());
  }

  /** Returns the binary names of the classes that this class uses. */
  List<String> references() {
    List<String> names = new ArrayList<>();
    for (PoolEntry entry : ClassFile.of().parse(bytes).constantPool()) {
      if (entry instanceof ClassEntry used) {
        names.add(used.asInternalName().replace('/', '.'));
      }
    }
    return names;
  }
}
