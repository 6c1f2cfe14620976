// Runs before the first paint, to avoid a white flash.
const chosenTheme = localStorage.getItem('escrowmq.theme');
if (chosenTheme === 'light' || chosenTheme === 'dark') {
  document.documentElement.dataset.theme = chosenTheme;
}
