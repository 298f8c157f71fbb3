// This script lets the button next to each command of a report copy that command.

async function copyText(element) {
  try {
    await navigator.clipboard.writeText(element.textContent);
    return true;
  } catch {
    // A ticket system that serves the page over plain HTTP, or in a frame, has no access to the clipboard.
    getSelection().selectAllChildren(element);
    return document.execCommand("copy");
  }
}

for (const button of document.querySelectorAll(".command button")) {
  const FEEDBACK_TIME = 2000; // in milliseconds

  button.hidden = false;
  button.onclick = async () => {
    button.textContent = await copyText(button.previousElementSibling) ? "Copied" : "Press Ctrl+C";
    setTimeout(() => button.textContent = "Copy", FEEDBACK_TIME);
  };
}
