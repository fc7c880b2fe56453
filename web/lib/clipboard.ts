/** Writes to the clipboard, even on a page that is served over plain HTTP. */

/** Rejects if the browser does not allow copying. */
export async function writeToClipboard(text: string): Promise<void> {
  if (isSecureContext) return navigator.clipboard.writeText(text);

  // The Clipboard API requires HTTPS or localhost. Elsewhere, only `execCommand` can copy.
  const handleCopy = (event: ClipboardEvent) => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', handleCopy);
  const isCopied = document.execCommand('copy');
  document.removeEventListener('copy', handleCopy);
  if (!isCopied) throw new Error('the browser did not allow copying');
}
