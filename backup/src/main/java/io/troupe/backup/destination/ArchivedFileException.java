package io.troupe.backup.destination;

/** A file is in a storage class that cannot be read, such as S3 Glacier. It may well be intact. */
public final class ArchivedFileException extends UnreadableFileException {
  public static final String REMEDY =
      "restore the archived objects to a storage class that can be read";
  private static final long serialVersionUID = 1L;

  ArchivedFileException(Destination destination, String file, Throwable cause) {
    super("%s in %s is archived; %s".formatted(file, destination, REMEDY), cause);
  }
}
