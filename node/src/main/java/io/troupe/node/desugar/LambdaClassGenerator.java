package io.troupe.node.desugar;

import static java.lang.classfile.ClassFile.ACC_FINAL;
import static java.lang.classfile.ClassFile.ACC_PRIVATE;
import static java.lang.classfile.ClassFile.ACC_PUBLIC;
import static java.lang.classfile.ClassFile.ACC_STATIC;
import static java.lang.classfile.ClassFile.ACC_SYNTHETIC;
import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_void;
import static java.lang.constant.ConstantDescs.CLASS_INIT_NAME;
import static java.lang.constant.ConstantDescs.INIT_NAME;
import static java.lang.constant.ConstantDescs.MTD_void;

import java.io.Serializable;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.attribute.NestHostAttribute;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.DirectMethodHandleDesc.Kind;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.LambdaMetafactory;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Generates the class that {@link java.lang.invoke.LambdaMetafactory#metafactory} would create at
 * run time for one call site, with a static factory method in place of the call site. A
 * serializable lambda gets the interface, but not the serial form; Troupe uses no Java
 * serialization.
 */
record LambdaClassGenerator(
    ClassDesc name, Optional<ClassDesc> nestHost, InvokeDynamicInstruction site) {
  static final String FACTORY = "create";
  private static final String INSTANCE = "INSTANCE";

  // Positions among the bootstrap arguments of altMetafactory, if there are no marker interfaces.
  private static final int FLAGS = 3;
  private static final int FIRST_BRIDGE = 5;

  /** Only the declaring class can make a non-virtual call. */
  static boolean canReplace(InvokeDynamicInstruction site) {
    Kind kind = ((DirectMethodHandleDesc) site.bootstrapArgs().get(1)).kind();
    return kind != Kind.SPECIAL
        && kind != Kind.INTERFACE_SPECIAL
        && !hasFlag(site, LambdaMetafactory.FLAG_MARKERS);
  }

  private static boolean hasFlag(InvokeDynamicInstruction site, int flag) {
    return site.bootstrapArgs().size() > FLAGS
        && ((Integer) site.bootstrapArgs().get(FLAGS) & flag) != 0;
  }

  private List<ClassDesc> interfaces() {
    ClassDesc functional = site.typeSymbol().returnType();
    return hasFlag(site, LambdaMetafactory.FLAG_SERIALIZABLE)
        ? List.of(functional, ClassDesc.of(Serializable.class.getName()))
        : List.of(functional);
  }

  byte[] build(ClassFile format) {
    return format.build(
        name,
        builder -> {
          builder
              .withFlags(ACC_FINAL | ACC_SYNTHETIC)
              .withInterfaceSymbols(interfaces())
              .withMethodBody(INIT_NAME, constructorType(), ACC_PRIVATE, this::constructor);
          for (MethodTypeDesc type : erasedTypes()) {
            builder.withMethodBody(
                site.name().stringValue(), type, ACC_PUBLIC, c -> forward(c, type));
          }
          for (int i = 0; i < captured().size(); i++) {
            builder.withField(field(i), captured().get(i), ACC_PRIVATE | ACC_FINAL);
          }
          nestHost.map(NestHostAttribute::of).ifPresent(builder::with);
          addFactory(builder);
        });
  }

  private List<ClassDesc> captured() {
    return site.typeSymbol().parameterList();
  }

  private static String field(int index) {
    return "captured" + index;
  }

  private MethodTypeDesc constructorType() {
    return site.typeSymbol().changeReturnType(CD_void);
  }

  /** The types of the interface method and of its bridges. */
  private List<MethodTypeDesc> erasedTypes() {
    List<ConstantDesc> arguments = site.bootstrapArgs();
    return Stream.concat(Stream.of(arguments.getFirst()), arguments.stream().skip(FIRST_BRIDGE))
        .map(MethodTypeDesc.class::cast)
        .distinct()
        .toList();
  }

  private void constructor(CodeBuilder code) {
    code.aload(0).invokespecial(CD_Object, INIT_NAME, MTD_void);
    for (int i = 0; i < captured().size(); i++) {
      code.aload(0)
          .loadLocal(TypeKind.from(captured().get(i)), code.parameterSlot(i))
          .putfield(name, field(i), captured().get(i));
    }
    code.return_();
  }

  /** A lambda that captures nothing has one instance. */
  private void addFactory(ClassBuilder builder) {
    if (!captured().isEmpty()) {
      builder.withMethodBody(FACTORY, site.typeSymbol(), ACC_STATIC, c -> create(c).areturn());
      return;
    }
    builder
        .withField(INSTANCE, name, ACC_PRIVATE | ACC_STATIC | ACC_FINAL)
        .withMethodBody(
            CLASS_INIT_NAME,
            MTD_void,
            ACC_STATIC,
            c -> create(c).putstatic(name, INSTANCE, name).return_())
        .withMethodBody(
            FACTORY,
            site.typeSymbol(),
            ACC_STATIC,
            c -> c.getstatic(name, INSTANCE, name).areturn());
  }

  private CodeBuilder create(CodeBuilder code) {
    code.new_(name).dup();
    for (int i = 0; i < captured().size(); i++) {
      code.loadLocal(TypeKind.from(captured().get(i)), code.parameterSlot(i));
    }
    return code.invokespecial(name, INIT_NAME, constructorType());
  }

  /** The interface method: calls the target with the captured values and its own arguments. */
  private void forward(CodeBuilder code, MethodTypeDesc erasedType) {
    DirectMethodHandleDesc target = (DirectMethodHandleDesc) site.bootstrapArgs().get(1);
    MethodTypeDesc instantiated = (MethodTypeDesc) site.bootstrapArgs().get(2);
    MethodTypeDesc called = target.invocationType();
    if (target.kind() == Kind.CONSTRUCTOR) {
      code.new_(target.owner()).dup();
    }
    for (int i = 0; i < captured().size(); i++) {
      code.aload(0).getfield(name, field(i), captured().get(i));
    }
    for (int i = 0; i < instantiated.parameterCount(); i++) {
      ClassDesc erased = erasedType.parameterType(i);
      code.loadLocal(TypeKind.from(erased), code.parameterSlot(i));
      BytecodeTypeConverter.convert(code, erased, instantiated.parameterType(i));
      BytecodeTypeConverter.convert(
          code, instantiated.parameterType(i), called.parameterType(captured().size() + i));
    }
    code.invoke(
        opcode(target.kind()),
        target.owner(),
        target.methodName(),
        MethodTypeDesc.ofDescriptor(target.lookupDescriptor()),
        target.isOwnerInterface());
    ClassDesc returned = erasedType.returnType();
    if (!returned.equals(CD_void)) {
      BytecodeTypeConverter.convert(code, called.returnType(), returned);
    }
    code.return_(TypeKind.from(returned));
  }

  private static Opcode opcode(Kind kind) {
    return switch (kind) {
      case STATIC, INTERFACE_STATIC -> Opcode.INVOKESTATIC;
      case VIRTUAL -> Opcode.INVOKEVIRTUAL;
      case INTERFACE_VIRTUAL -> Opcode.INVOKEINTERFACE;
      case CONSTRUCTOR -> Opcode.INVOKESPECIAL;
      default -> throw new IllegalArgumentException("a lambda cannot have a target of " + kind);
    };
  }
}
