package io.troupe.node.cli.volume;

import io.troupe.actors.fs.ErasureCode;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads the {@code K+M} of {@code --code}. */
public final class ErasureCodeConverter implements ITypeConverter<ErasureCode> {
  @Override
  public ErasureCode convert(String text) {
    try {
      return ErasureCode.parse(text);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(String.valueOf(e.getMessage()));
    }
  }
}
