package io.troupe.node.desugar;

import static java.lang.classfile.ClassFile.ACC_PUBLIC;
import static java.lang.classfile.ClassFile.ACC_SYNTHETIC;
import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_void;
import static java.lang.constant.ConstantDescs.INIT_NAME;

import io.troupe.actors.serialization.RecordFactory;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.attribute.RecordComponentInfo;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Makes a record implement {@link RecordFactory} with a plain call of its constructor. */
final class RecordFactoryGenerator {
  private static final ClassDesc FACTORY = ClassDesc.of(RecordFactory.class.getName());

  private RecordFactoryGenerator() {}

  /** Returns the new class file; empty for other classes, and for a record that is a factory. */
  static Optional<byte[]> rewrite(ClassFile format, ClassModel model) {
    List<ClassDesc> interfaces = model.interfaces().stream().map(ClassEntry::asSymbol).toList();
    return model
        .findAttribute(Attributes.record())
        .filter(_ -> !interfaces.contains(FACTORY))
        .map(r -> r.components().stream().map(RecordComponentInfo::descriptorSymbol).toList())
        .map(
            components ->
                format.transformClass(
                    model,
                    ClassTransform.endHandler(
                        builder -> implement(builder, model, interfaces, components))));
  }

  private static void implement(
      ClassBuilder builder,
      ClassModel model,
      List<ClassDesc> interfaces,
      List<ClassDesc> components) {
    builder
        .withInterfaceSymbols(Stream.concat(interfaces.stream(), Stream.of(FACTORY)).toList())
        .withMethodBody(
            "newRecord",
            MethodTypeDesc.of(CD_Object, CD_Object.arrayType()),
            ACC_PUBLIC | ACC_SYNTHETIC,
            code -> construct(code, model.thisClass().asSymbol(), components));
  }

  private static void construct(CodeBuilder code, ClassDesc type, List<ClassDesc> components) {
    code.new_(type).dup();
    for (int i = 0; i < components.size(); i++) {
      code.aload(code.parameterSlot(0)).loadConstant(i).aaload();
      BytecodeTypeConverter.convert(code, CD_Object, components.get(i));
    }
    code.invokespecial(type, INIT_NAME, MethodTypeDesc.of(CD_void, components)).areturn();
  }
}
