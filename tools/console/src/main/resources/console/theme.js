// Before the first paint, so that a dark page does not begin white.
const chosenTheme = localStorage.getItem('escrowmq.theme');
if (chosenTheme === 'light' || chosenTheme === 'dark') {
  document.documentElement.dataset.theme = chosenTheme;
}
